/*
 * Implements krc_seek, krc_pause and krc_resume.
 */
#include "consumer/private.h"

static int set_paused(krc *handle, const char *topic, int32_t partition, bool paused)
{
    KRC_HOLD(handle);
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return KRC_E_NOT_FOUND;
    if (!paused && assigned->paused && assigned != handle->current)
        /* Restart at the first partition of the log directories, because this partition may precede
         * the one that is being read. */
        handle->current = NULL;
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

static int move_position(struct krc_assigned_partition *assigned, int64_t offset, krc_error *error)
{
    assigned->open_again = NULL;
    krc_assigned_end_suspension(assigned);
    if (offset == KRC_STORED)
        krc_assigned_forget(assigned);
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
    /* Open the partition now, because the seek's target decides which earlier batches still hold
     * commits back. */
    bool is_urgent = assigned->work.has_delivered && assigned->has_target;
    int rc = is_urgent ? krc_assigned_open_or_end(assigned, error) : KRC_OK;
    bool is_locked = rc == KRC_E_BUSY && assigned->state == KRC_ASSIGNED_WAITING;
    return is_locked ? KRC_OK : rc; /* a later poll opens the partition */
}

/* A backup may have several full copies of a partition, and where a reader has resumed decides which ones
 * it reads.  A reader that only repeats offsets must get the same records again. */
int krc_assigned_jump(struct krc_assigned_partition *assigned, int64_t offset, krc_error *error)
{
    struct krc_tracker *tracker = &assigned->tracker;
    struct krc_resumption resumed =
        tracker->source != NULL ? tracker->source->resumed : assigned->resumed;
    bool repeats =
        resumed.is_stored && resumed.offset <= offset && offset <= tracker->offsets.position;
    KRC_TRY(move_position(assigned, offset, error));
    if (repeats && assigned->log != NULL && tracker->source != NULL)
        tracker->source->resumed = resumed;
    return KRC_OK;
}

/* Whether a seek to KRC_STORED returns to where the partition began, if the store has no row.
 * Applying auto.offset.reset again could skip the records whose commit has failed or was rolled
 * back. */
static bool keeps_origin(const struct krc_assigned_partition *assigned)
{
    bool is_by_policy = assigned->origin.start == KRC_STORED;
    return assigned->krc->is_attached ? is_by_policy || assigned->work.has_delivered
                                      : is_by_policy && assigned->history.stored_offset < 0;
}

/* A seek right after krc_rollback is final, because no work is left that it could pass. */
static int move_origin(struct krc_assigned_partition *assigned, int64_t offset, krc_error *error)
{
    struct krc_reading_origin *origin = &assigned->origin;
    krc_assigned_sum_up(assigned);
    if (offset == KRC_STORED && keeps_origin(assigned)) {
        origin->follows_row = true;
        origin->end = KRC_NO_END;
        return KRC_OK;
    }
    if (offset != KRC_STORED && assigned->krc->is_attached && !origin->is_rolled_back) {
        KRC_TRY(krc_origin_push(origin, offset, error));
    } else {
        krc_origin_free(origin);
        *origin = krc_origin_at(offset);
    }
    assigned->work.finished = (struct krc_finished){0};
    return KRC_OK;
}

/*
 * Copies the uncommitted resets at a seek, because the commit that stores them may be rolled back.
 */
static int keep_unsaved(struct krc_assigned_partition *assigned, krc_error *error)
{
    const struct krc_history *history = &assigned->history;
    bool has_new_history = history->number > krc_greatest(history->stored_history, 1);
    if (!assigned->krc->is_attached || (history->reset_count == 0 && !has_new_history))
        return KRC_OK;
    struct krc_history *copy = malloc(sizeof *copy);
    int rc = copy == NULL ? krc_fail_nomem(error, sizeof *copy)
                          : krc_history_copy(copy, history, &assigned->place, error);
    if (rc < 0)
        free(copy);
    else
        assigned->origin.unsaved = copy;
    return rc;
}

static int seek(krc *handle, const char *topic, int32_t partition, int64_t offset, krc_error *error)
{
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", topic, (int)partition);
    if (offset < (krc_has_offsets(handle) ? KRC_STORED : KRC_EARLIEST))
        return krc_fail(error, KRC_E_INVALID, "%s-%d: cannot seek to offset %lld", topic,
                        (int)partition, (long long)offset);
    if (handle->reader.hooks != NULL)
        handle->reader.hooks->before_seek(assigned);
    krc_batches_take_back(handle); /* an earlier krc_retry must not undo this seek */
    if (offset == KRC_STORED)
        krc_commits_flush_store(handle);
    KRC_TRY(move_origin(assigned, offset, error));
    krc_work_seek(&assigned->work, offset, handle->config->is_garbage_collected);
    KRC_TRY(krc_assigned_jump(assigned, offset, error));
    return keep_unsaved(assigned, error);
}

int krc_seek(krc *handle, const char *topic, int32_t partition, int64_t offset, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(seek(handle, topic, partition, offset, &why), &why, error);
}
