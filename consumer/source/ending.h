/*
 * Judges the end of a run in a cluster: compares what was asked for with what was reached, and warns of
 * the difference.  The consumer, krc_read's catching up and the replay all end through it.
 *
 * While it reads, the owner records each doubt.  When it has read everything, it calls krc_judge_end
 * until that returns true.  A run without doubts costs no request.
 */
#ifndef KRC_CONSUMER_SOURCE_ENDING_H
#define KRC_CONSUMER_SOURCE_ENDING_H

#include "base/index.h"
#include "consumer/source/source.h"

struct krc_cluster;
struct krc_topic;

struct krc_ending {
    struct krc_cluster *cluster;
    const krc_config *config;
    void (*warn)(void *arg, const struct krc_event *warning);
    void *arg;

    struct krc_end_doubt *doubts; /* also the settled doubts, so that each warning is given once */
    struct krc_index by_key;
    size_t unsettled;
    int64_t called_ms, waited_ms; /* the time that the owner spends on records is not waited */
    int64_t began_ms; /* when krc_judge_end began to wait for the cluster; 0: it does not wait */
};

/* Records a topic that the run has named, unless the cluster has shown its partitions. */
void krc_doubt_named_topic(struct krc_ending *end, struct krc_topic *topic);

/* Records a topic that a pattern has matched in an earlier run, but not in this one. */
void krc_doubt_former_topic(struct krc_ending *end, struct krc_topic *topic);

/* Records that a cluster's source has reached its present end, if an open transaction has set it.
 * `known_high` is a high watermark that the source may not have seen, or 0. */
void krc_doubt_present_end(struct krc_ending *end, struct krc_source *source, int64_t position,
                           int64_t known_high);

/* Warns of what the run has left out.  Returns false while it waits for the cluster, which it does for
 * about default.api.timeout.ms. */
bool krc_judge_end(struct krc_ending *end);

/*
 * Returns until when the owner lets krc_judge_end wait, despite timeouts and interrupts, or 0.  All
 * records have been read by then, so a short timeout must not turn the run into a failure.
 */
static inline int64_t krc_ending_grace_ms(const struct krc_ending *end)
{
    enum { GRACE_MS = 2000 };
    return end->began_ms != 0 ? end->began_ms + GRACE_MS : 0;
}

void krc_ending_free(struct krc_ending *end);

#endif
