/*
 * Judges the end of a run: compares what was asked for with what was reached.  The consumer, krc_read's
 * catching up and the replay all end through it.
 *
 * While it reads a cluster, the owner records each doubt.  When it has read everything, it calls
 * krc_judge_end until that returns true.  A run without doubts costs no request.  Each cause of missing
 * records becomes a note of the kind KRC_KIND_END_INCOMPLETE, and the owner fails if it has seen one.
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
    void (*report)(void *arg, const struct krc_event *cause);
    void *arg;
    bool has_nothing_else; /* the run can read no partition, so it waits longer for its topics */
    bool awaits_match;     /* the run has only patterns, and no topic has matched them */

    struct krc_end_doubt
        *doubts; /* also the settled ones, so that a later end need not wait again */
    struct krc_index by_key;
    size_t unsettled;
    bool asks_by_name;            /* the requests for all topics are suspended */
    int64_t called_ms, waited_ms; /* the time that the owner spends on records is not waited */
    int64_t began_ms; /* when krc_judge_end began to wait for the cluster; 0: it does not wait */
};

/* Returns whether the cluster does not show the topic now, or, unless it is -1, the partition. */
bool krc_is_absent(const struct krc_topic *topic, int32_t partition);

/* Records a topic or a partition that the run has named, if it is absent. */
void krc_doubt_named(struct krc_ending *end, struct krc_topic *topic, int32_t partition);

/* Records a pattern's topic that is absent.  Its deletion is no fault, but the metadata may be old. */
void krc_doubt_matched(struct krc_ending *end, struct krc_topic *topic);

/* Records a wanted topic that the list of all topics omits.  If it is denied, krc reports `text`. */
void krc_doubt_unlisted(struct krc_ending *end, struct krc_topic *topic, const char *text);

/* Returns whether the topic is in doubt already, or has turned out to be deleted. */
bool krc_has_asked_about(const struct krc_ending *end, const struct krc_topic *topic);

/* Records that a cluster's source has reached its `until`, if an open transaction has set that end. */
void krc_doubt_end(struct krc_ending *end, struct krc_source *source, int64_t position);

/* The same for the present end.  `known_high` is a high watermark that the source may not have seen,
 * or 0. */
void krc_doubt_present_end(struct krc_ending *end, struct krc_source *source, int64_t position,
                           int64_t known_high);

/* Reports what the run has left out.  Returns false while it waits for the cluster. */
bool krc_judge_end(struct krc_ending *end);

/* Stops waiting, because there is more to read.  The doubts about topics must be recorded again. */
void krc_ending_interrupt(struct krc_ending *end);

/*
 * Returns until when the owner lets krc_judge_end wait, despite timeouts and interrupts, or 0.  All
 * records have been read by then, so a short timeout must not hide the verdict.
 */
static inline int64_t krc_ending_grace_ms(const struct krc_ending *end)
{
    enum { GRACE_MS = 2000 };
    return end->began_ms != 0 && !end->has_nothing_else ? end->began_ms + GRACE_MS : 0;
}

void krc_ending_free(struct krc_ending *end);

/* The causes of missing records that a run has met so far. */
struct krc_shortfall {
    size_t causes;
    krc_error first;
};

void krc_shortfall_add(struct krc_shortfall *shortfall, const struct krc_event *cause);

/* Returns KRC_E_INCOMPLETE if there are causes, and forgets them. */
int krc_shortfall_take(struct krc_shortfall *shortfall, krc_error *error) KRC_MUST_USE;

/* Returns whether the event is a cause for which a run fails at its end. */
static inline bool krc_fails_end(const struct krc_event *event)
{
    return event->type == KRC_EVENT_INCOMPLETE ||
           (event->type == KRC_EVENT_NOTE && krc_event_kind(event) == KRC_KIND_END_INCOMPLETE);
}

#endif
