/*
 * Tells the application what holds commits back, once for each offset.
 */
#include <stdio.h>

#include "consumer/commit/private.h"

enum { PATIENCE_MS = 5000 };

static struct krc_hold hold_of(const struct krc_assigned_partition *assigned)
{
    return krc_work_hold(&assigned->work, assigned->krc->store != NULL);
}

/*
 * Reports, once per offset, what keeps a partition's commits from advancing.  Revoked partitions
 * are exempt, because it is normal for a worker pool to drop their queued batches.
 */
static void note(struct krc_assigned_partition *assigned, struct krc_hold hold)
{
    static const char *const why[] = {
        [KRC_HOLD_OUT] = "the batch at that offset is still being processed: its worker is slow, "
                         "or has not returned it",
        [KRC_HOLD_OVERTAKEN] = "the batch at that offset is not finished: acknowledge it, release "
                               "it to skip it, or seek back",
        [KRC_HOLD_RELEASED] =
            "the batch at that offset is not finished: acknowledge it, or seek back to it",
        [KRC_HOLD_SEEK] = "no batch was finished since the seek: call krc_commit to commit the "
                          "offset that you passed to the seek",
        [KRC_HOLD_UNCOUNTED] = "the batch at that offset was released, and its records can no "
                               "longer be counted: acknowledge before you release a batch",
    };
    if (assigned->held.noted == hold.offset || assigned->revocation != KRC_REVOKE_NONE)
        return;
    struct krc_event event = krc_note_event(KRC_KIND_COMMIT_HELD, assigned->place.topic, "");
    event.partition = assigned->place.partition;
    event.from = event.to = assigned->held.noted = hold.offset;
    snprintf(event.message, sizeof event.message,
             "nothing is committed beyond offset %lld, because %s", (long long)hold.offset,
             why[hold.cause]);
    krc_push_event(assigned->krc, &event);
}

/* An application with workers always holds some batches, so holding a batch is not a mistake. */
void krc_note_mistake(struct krc_assigned_partition *assigned)
{
    const struct krc_work *work = &assigned->work;
    struct krc_hold hold = hold_of(assigned);
    if (hold.cause == KRC_HOLD_NONE || hold.cause == KRC_HOLD_SEEK)
        return;
    bool is_mistake = work->has_workers
                          ? hold.cause == KRC_HOLD_RELEASED && krc_work_is_waiting(work, hold)
                          : hold.offset < assigned->tracker.offsets.start;
    if (is_mistake || hold.cause == KRC_HOLD_UNCOUNTED)
        note(assigned, hold);
}

void krc_note_released(struct krc_assigned_partition *assigned)
{
    struct krc_hold hold = hold_of(assigned);
    if (hold.cause == KRC_HOLD_RELEASED)
        note(assigned, hold);
}

/*
 * Returns how long commits may be held back before krc reports it, or INT64_MAX for no limit.  It
 * is legitimate for an application to acknowledge rarely, or never.
 */
static int64_t patience_ms(const struct krc_assigned_partition *assigned, struct krc_hold hold)
{
    const krc_config *config = assigned->krc->config;
    const struct krc_work *work = &assigned->work;
    int64_t short_ms = krc_sooner(PATIENCE_MS, config->max_poll_interval_ms);
    bool is_timed = krc_commits_at(assigned->krc, KRC_AT_TIMER);
    if (hold.cause == KRC_HOLD_SEEK)
        return is_timed ? short_ms : INT64_MAX;
    if (krc_work_is_waiting(work, hold))
        return short_ms;
    if (hold.cause == KRC_HOLD_RELEASED)
        return work->has_workers ? short_ms : INT64_MAX;
    return work->has_workers || is_timed ? config->max_poll_interval_ms : INT64_MAX;
}

bool krc_watch_holds(krc *handle, int64_t now_ms)
{
    bool any = false;
    for (struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        struct krc_hold hold = hold_of(a);
        if (hold.cause == KRC_HOLD_NONE || hold.offset != a->held.offset) {
            a->held.offset = hold.cause == KRC_HOLD_NONE ? -1 : hold.offset;
            a->held.since_ms = now_ms;
        }
        if (hold.cause == KRC_HOLD_NONE || hold.offset == a->held.noted)
            continue;
        int64_t limit_ms = patience_ms(a, hold);
        if (now_ms - a->held.since_ms >= limit_ms)
            note(a, hold);
        any |= limit_ms != INT64_MAX;
    }
    return any;
}
