/*
 * Pauses and seeks.
 */
#include "base/bytes.h"
#include "consumer/private.h"

static int set_paused(krc *handle, const char *topic, int32_t partition, bool paused)
{
    KRC_HOLD(handle);
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return KRC_E_NOT_FOUND;
    if (!paused && assigned->paused && assigned != handle->current)
        handle->current = NULL; /* log folders: it may be before the one that is read */
    krc_assigned_pause(assigned, paused || assigned->revocation != KRC_REVOKE_NONE);
    krc_wake_embedded(handle);
    return KRC_OK;
}

int krc_pause(krc *handle, const char *topic, int32_t partition)
{
    return set_paused(handle, topic, partition, true);
}

int krc_resume(krc *handle, const char *topic, int32_t partition)
{
    return set_paused(handle, topic, partition, false);
}

int64_t krc_assigned_abandoned(const struct krc_assigned_partition *assigned)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    if (assigned->finished.abandoned < o->start) /* else it is delivered again */
        return assigned->finished.abandoned;
    int64_t first = krc_unacked_first_abandoned(&assigned->unacked);
    return first > o->acknowledged ? first : o->acknowledged;
}

/* Keeps what the state machine is about to forget. */
static void remember_finished(struct krc_assigned_partition *assigned)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    struct krc_finished *finished = &assigned->finished;
    bool has_earlier_work = finished->state == KRC_ACKED_BEFORE_SEEK ||
                            (finished->state == KRC_ACKED_NOTHING && finished->overtaken > 0);
    bool has_skipped = has_earlier_work && finished->to < o->start;
    finished->to =
        krc_least(has_skipped ? finished->to : o->position, krc_assigned_abandoned(assigned));
    finished->abandoned = INT64_MAX;
    if (o->committed >= 0)
        finished->committed = o->committed;
    if (finished->state == KRC_ACKED_SINCE_SEEK)
        finished->state = KRC_ACKED_BEFORE_SEEK;
    krc_batches_overtake(assigned);
}

/* As if it had just been assigned: the store may have been rolled back. */
static void forget_position(struct krc_assigned_partition *assigned)
{
    krc_store_jobs_wait(assigned->krc);
    krc_assigned_end(assigned);
    krc_offsets_init(&assigned->tracker.offsets);
    krc_history_free(&assigned->history);
    krc_history_init(&assigned->history, &assigned->place);
    assigned->loaded = false;
    assigned->opening = 0;
}

int krc_assigned_seek(struct krc_assigned_partition *assigned, int64_t offset, krc_error *error)
{
    remember_finished(assigned);
    if (offset == KRC_STORED)
        forget_position(assigned);
    krc_assigned_changed(assigned);
    assigned->seeks++;
    assigned->tracker.has_sought = true;
    krc_wake_embedded(assigned->krc);
    if (assigned->state == KRC_ASSIGNED_OPEN)
        return krc_tracker_assign(&assigned->tracker, offset, NULL, error);
    assigned->start = offset;
    return assigned->state == KRC_ASSIGNED_DONE ? krc_assigned_reopen(assigned, error) : KRC_OK;
}

static int seek(krc *handle, const char *topic, int32_t partition, int64_t offset, krc_error *error)
{
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", topic, (int)partition);
    if (offset < (krc_has_offsets(handle) ? KRC_STORED : KRC_EARLIEST))
        return krc_fail(error, KRC_E_INVALID, "%s-%d: cannot seek to offset %lld", topic,
                        (int)partition, (long long)offset);
    return krc_assigned_seek(assigned, offset, error);
}

int krc_seek(krc *handle, const char *topic, int32_t partition, int64_t offset, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(seek(handle, topic, partition, offset, &why), &why, error);
}
