/*
 * Judges the end of a run: compares what was asked for with what was reached.  The consumer, krc_read's
 * catching up and the replay all end through it.
 *
 * While it reads a cluster, the owner records each doubt.  When it has read everything, it calls
 * krc_judge_end until that returns true.  A run without doubts costs no request.  Each cause of missing
 * records becomes a note of the kind KRC_KIND_END_INCOMPLETE, and the owner fails if it has seen one.
 *
 * The judge also decides when a run gives up before its end.  While the owner has nothing to read, it
 * describes what it waits for, and passes that to krc_judge_wait.
 */
#ifndef KRC_CONSUMER_SOURCE_ENDING_H
#define KRC_CONSUMER_SOURCE_ENDING_H

#include "base/index.h"
#include "consumer/source/source.h"

struct krc_cluster;
struct krc_topic;

/* The clock of krc_judge_wait. */
struct krc_wait_clock {
    int64_t timeout_ms; /* default.api.timeout.ms, which krc_swap_timeout does not change here */
    int64_t judged_ms, due_ms; /* the times of the last call, and of the next one */
    int64_t stalled_ms;        /* how long the run has waited since its last progress */
    bool is_waiting;
    /* What the last call has seen.  Any change is progress. */
    bool had_started;
    size_t partitions;
    uint64_t offsets;
};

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
    uint64_t awaited_generation; /* older metadata does not settle a doubt about a topic */
    struct krc_wait_clock clock;
};

void krc_ending_init(struct krc_ending *end, struct krc_cluster *cluster, const krc_config *config,
                     void (*report)(void *arg, const struct krc_event *cause), void *arg);

/* ---- Before the end: consumer/source/giving_up.c --------------------------------------------- */

/* What a run waits for. */
struct krc_wait {
    bool is_endless;        /* the run has no end, so it never gives up */
    bool is_impatient;      /* it gives up after one timeout instead of five */
    bool awaits_partitions; /* metadata or a group has yet to say which partitions it reads */
    /* krc_wait_for_partition sets the other fields. */
    size_t partitions;
    const struct krc_topic_partition *first;
    uint64_t offsets;      /* a sum that changes when records are fetched or read */
    bool awaits_producers; /* a leader responds, but its log has not reached the run's end yet */
};

/* Returns whether it is time to call krc_judge_wait again. */
bool krc_is_wait_due(const struct krc_ending *end);

/* Call it when the run begins to wait for something else. */
static inline void krc_restart_wait(struct krc_ending *end)
{
    end->clock = (struct krc_wait_clock){.timeout_ms = end->clock.timeout_ms};
}

/* Adds a partition that is neither finished nor paused.  `source` is NULL until it is opened. */
void krc_wait_for_partition(struct krc_wait *wait, const struct krc_topic_partition *place,
                            struct krc_source *source, int64_t until);

/*
 * Returns true if the run must give up: after default.api.timeout.ms if the cluster has never
 * responded, and otherwise after five times as long without progress.  The owner then commits what
 * it has read, and reports the cause with one of the next two functions.
 */
bool krc_judge_wait(struct krc_ending *end, const struct krc_wait *wait);

/* Reports a cause of missing records. */
void krc_report_giving_up(const struct krc_ending *end, const struct krc_wait *wait);

/* Fails with KRC_E_TIMEOUT if the run has given up on a cluster that has never responded. */
int krc_check_started(const struct krc_ending *end, krc_error *error);

/* Returns KRC_E_TIMEOUT, with what the brokers have failed to do. */
int krc_explain_wait(const struct krc_ending *end, const struct krc_wait *wait, krc_error *error);

/* ---- At the end ------------------------------------------------------------------------------ */

/* Returns whether the cluster does not show the topic now, or, unless it is -1, the partition. */
bool krc_is_absent(const struct krc_topic *topic, int32_t partition);

/* Records a topic or a partition that the run has named, if it is absent. */
void krc_doubt_named(struct krc_ending *end, struct krc_topic *topic, int32_t partition);

/* Records a pattern's topic that is absent.  Its deletion is no fault, but the metadata may be old. */
void krc_doubt_matched(struct krc_ending *end, struct krc_topic *topic);

/* Records a topic of which a group has assigned no partition, or has revoked an unfinished one.  Only
 * newer metadata tells whether other members read it, or whether it was deleted. */
void krc_doubt_unassigned(struct krc_ending *end, struct krc_topic *topic);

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
