/*
 * The health of a partition in a following replay.  It outlives the partition's writers.
 */
#ifndef KRC_REPLAY_HEALTH_H
#define KRC_REPLAY_HEALTH_H

#include "replay/health_table.h"
#include "replay/run.h"

#define KRC_HEALTH_STATE(name, metric, meaning) KRC_HEALTH_##name,
enum krc_health_state { KRC_HEALTH_STATES(KRC_HEALTH_STATE) KRC_HEALTH_STATE_COUNT };

#define KRC_HEALTH_EVENT(name, meaning) KRC_HEALTH_ON_##name,
enum krc_health_event { KRC_HEALTH_EVENTS(KRC_HEALTH_EVENT) KRC_HEALTH_EVENT_COUNT };

#define KRC_HEALTH_ACTION(name) KRC_HEALTH_DO_##name,
enum krc_health_doing { KRC_HEALTH_ACTIONS(KRC_HEALTH_ACTION) };

struct krc_health {
    enum krc_health_state state;
    struct krc_replay_run *run;
    struct krc_topic *topic;
    struct krc_topic_partition place;
    /* The metrics to update.  May be NULL. */
    krc_stats *stats;
    /* The partition's current writer, or NULL while it has no writer. */
    struct krc_partition_writer *writer;
    /* The next partition in the job's list. */
    struct krc_health *next;

    /* The offset range for the partition's next writer, provided that the topic was not
     * recreated. */
    int64_t start, until;
    /* The result of the previous writer, which is kept while another writer may follow. */
    struct krc_replay_result result;

    struct krc_setback {
        int failures, reported_code;
        int64_t retry_ms, report_ms;
    } setback; /* failures and retry times since the partition last recovered */
    /* Since when the partition has been in the state CLOSED or UNCONFIRMED. */
    int64_t unwritable_ms;
};

/*
 * Makes the state transition, with its backoff, metrics and notes; the caller does what concerns
 * the writer.  `why` is for events of faults.  Does nothing if `health` is NULL, as in a replay
 * that does not follow.
 */
enum krc_health_doing krc_health_step(struct krc_health *health, enum krc_health_event event,
                                      const krc_error *why);

static inline bool krc_health_is(const struct krc_health *health, enum krc_health_state state)
{
    return health != NULL && health->state == state;
}

#endif
