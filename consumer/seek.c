/*
 * Pauses and seeks.
 */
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

/* As if it had just been assigned: the store may have been rolled back. */
static void forget_position(struct krc_assigned_partition *assigned)
{
    krc_store_jobs_wait(assigned->krc);
    krc_assigned_end(assigned);
    krc_offsets_init(&assigned->tracker.offsets);
    krc_history_free(&assigned->history);
    krc_history_init(&assigned->history, &assigned->place);
    assigned->work.committed = -1;
    assigned->loaded = false;
    assigned->opening = 0;
}

int krc_assigned_jump(struct krc_assigned_partition *assigned, int64_t offset, krc_error *error)
{
    if (offset == KRC_STORED)
        forget_position(assigned);
    krc_assigned_changed(assigned);
    assigned->seeks++;
    assigned->has_target = offset != KRC_STORED;
    assigned->tracker.has_sought = true;
    krc_wake_embedded(assigned->krc);
    if (assigned->state == KRC_ASSIGNED_OPEN)
        return krc_tracker_assign(&assigned->tracker, offset, NULL, error);
    assigned->start = offset;
    if (assigned->state == KRC_ASSIGNED_DONE)
        KRC_TRY(krc_assigned_reopen(assigned, error));
    /* its earlier batches are judged by the target */
    bool is_urgent = assigned->work.has_delivered && assigned->has_target;
    return is_urgent ? krc_assigned_open_or_end(assigned, error) : KRC_OK;
}

static int seek(krc *handle, const char *topic, int32_t partition, int64_t offset, krc_error *error)
{
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", topic, (int)partition);
    if (offset < (krc_has_offsets(handle) ? KRC_STORED : KRC_EARLIEST))
        return krc_fail(error, KRC_E_INVALID, "%s-%d: cannot seek to offset %lld", topic,
                        (int)partition, (long long)offset);
    krc_batches_take_back(handle); /* an earlier krc_retry must not undo this seek */
    krc_work_seek(&assigned->work, offset, handle->config->is_collected);
    return krc_assigned_jump(assigned, offset, error);
}

int krc_seek(krc *handle, const char *topic, int32_t partition, int64_t offset, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(seek(handle, topic, partition, offset, &why), &why, error);
}
