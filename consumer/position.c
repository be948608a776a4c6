/*
 * Reports the assigned partitions and their offsets to the application.
 */
#include "consumer/private.h"

static int64_t lag_of(const struct krc_config *config, const struct krc_log_offsets *log,
                      int64_t position)
{
    int64_t end = !config->read_uncommitted  ? log->last_stable_offset
                  : log->log_end_offset >= 0 ? log->log_end_offset
                                             : log->high_watermark;
    return end < 0 || position < 0 ? -1 : end > position ? end - position : 0;
}

/*
 * Returns the committed offset.  krc_offsets knows only the commits since the last seek or reset.
 */
static int64_t committed_of(const struct krc_assigned_partition *assigned)
{
    const krc *handle = assigned->krc;
    if (assigned->tracker.offsets.committed >= 0 || assigned->work.pinned >= 0)
        return krc_work_committed_offset(&assigned->work);
    bool was_known_at_retry = assigned->work.retried.to >= 0 && assigned->work.committed >= 0;
    if (handle->store == NULL && (assigned->tracker.has_no_commit || was_known_at_retry))
        return assigned->work.committed;
    if (handle->store != NULL)
        return assigned->loaded ? assigned->history.stored_offset : KRC_NOT_ASKED;
    bool has_group = handle->client != NULL && handle->config->group_id[0] != '\0';
    return has_group ? KRC_NOT_ASKED : -1;
}

int krc_position(const krc *handle, const char *topic, int32_t partition,
                 struct krc_position *position)
{
    KRC_HOLD(handle);
    const struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return KRC_E_NOT_FOUND;
    const struct krc_offsets *o = &assigned->tracker.offsets;
    struct krc_log_offsets log = assigned->log_offsets;
    int64_t undecided = assigned->undecided;
    if (assigned->state == KRC_ASSIGNED_OPEN) {
        const struct krc_source *source = assigned->tracker.source;
        source->ops->log_offsets(source, &log);
        undecided = source->ops->undecided(source);
    }
    int64_t next_offset = krc_next_to_deliver(assigned);
    *position = (struct krc_position){
        .position = next_offset,
        .acknowledged = o->acknowledged,
        .committed = committed_of(assigned),
        .last_stable_offset = log.last_stable_offset,
        .high_watermark = log.high_watermark,
        .log_end_offset = log.log_end_offset,
        .lag = lag_of(handle->config, &log, next_offset),
        .leader_epoch = o->acked_epoch,
        .undecided = undecided,
        .read = o->account,
        .account = o->acked,
    };
    return KRC_OK;
}

size_t krc_list_assignment(const krc *handle, struct krc_assignment_entry *entries, size_t capacity)
{
    KRC_HOLD(handle);
    const struct krc_assigned_partition *a = handle->assigned;
    for (size_t i = 0; i < capacity && a != NULL; i++, a = a->next)
        entries[i] = (struct krc_assignment_entry){a->place.topic, a->place.partition, a->paused,
                                                   a->revocation != KRC_REVOKE_NONE};
    return handle->assigned_count;
}
