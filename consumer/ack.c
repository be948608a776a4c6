/*
 * Implements krc_ack and its variants, which mark all records below an offset as finished.
 */
#include <krc-bindings.h>

#include "consumer/private.h"

static void expect_commit(struct krc_assigned_partition *assigned)
{
    krc_assigned_changed(assigned);
    krc_commits_expect_work(assigned->krc);
}

void krc_assigned_progressed(struct krc_assigned_partition *assigned)
{
    krc *handle = assigned->krc;
    assigned->finishes++;
    expect_commit(assigned);
    if (handle->assigner != NULL && handle->assigner->progressed != NULL)
        handle->assigner->progressed(handle);
}

static int acknowledge(struct krc_assigned_partition *assigned, int64_t next_offset,
                       krc_error *error)
{
    const struct krc_offsets *offsets = &assigned->tracker.offsets;
    krc *handle = assigned->krc;
    bool was_valid = next_offset >= offsets->acknowledged && next_offset <= offsets->position;
    bool is_repeated =
        next_offset == assigned->work.last_ack && next_offset <= offsets->acknowledged;
    if (handle->reader.hooks != NULL)
        KRC_TRY(handle->reader.hooks->before_ack(assigned, next_offset, error));
    if (krc_is_retry_due(handle))
        krc_batches_take_back(handle);
    int rc = krc_work_ack(&assigned->work, next_offset, krc_count_records, error);
    if (rc == KRC_E_INVALID && was_valid)
        rc = KRC_OK; /* a batch that a worker has just returned covers this offset */
    if (rc == KRC_E_INVALID)
        rc = krc_fail(error, rc, "%s-%d: cannot acknowledge offset %lld: must be from %lld to %lld",
                      assigned->place.topic, (int)assigned->place.partition, (long long)next_offset,
                      (long long)offsets->acknowledged, (long long)offsets->position);
    if (rc >= 0 && !is_repeated)
        krc_assigned_progressed(assigned);
    else /* no record was finished, so the call must not keep a hung member in its group */
        expect_commit(assigned);
    if (handle->assigner != NULL && handle->assigner->heartbeat != NULL)
        handle->assigner->heartbeat(handle);
    if (krc_has_timed_commits(handle))
        krc_commit_timer_catch_up(handle);
    return rc;
}

int krc_ack(krc *handle, const char *topic, int32_t partition, int64_t next_offset,
            krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why; /* not initialised, because this function may run for each record */
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", topic, (int)partition);
    return krc_return(acknowledge(assigned, next_offset, &why), &why, error);
}

/* Returns whether a log truncation or a recreation of the topic has removed the record before
 * `next_offset`. */
static bool is_replaced(const struct krc_assigned_partition *assigned, int64_t next_offset,
                        const struct krc_uuid *topic_id, int32_t leader_epoch)
{
    const struct krc_offsets *offsets = &assigned->tracker.offsets;
    if (krc_uuid_differs(topic_id, &assigned->place.topic_id))
        return true;
    if (assigned->divergence < 0 || next_offset <= assigned->divergence)
        return false;
    int32_t epoch = krc_offsets_epoch_before(offsets, next_offset);
    return next_offset > offsets->position ||
           (epoch >= 0 && leader_epoch >= 0 && epoch != leader_epoch);
}

static bool is_passed(const struct krc_work *work, int64_t offset)
{
    int64_t target = krc_work_target(work);
    return offset <= (target == INT64_MAX ? work->read_to : work->offsets->acknowledged);
}

int krc_ack_checked(krc *handle, const char *topic, int32_t partition, int64_t next_offset,
                    const struct krc_uuid *topic_id, int32_t leader_epoch, krc_error *error)
{
    KRC_HOLD(handle);
    const struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned != NULL && is_replaced(assigned, next_offset, topic_id, leader_epoch))
        return 1;
    krc_error why;
    int rc = krc_ack(handle, topic, partition, next_offset, &why);
    return rc == KRC_E_INVALID && assigned != NULL && is_passed(&assigned->work, next_offset)
               ? KRC_OK
               : krc_return(rc, &why, error);
}

int krc_ack_batch(krc_batch *batch, int64_t next_offset, krc_error *error)
{
    krc *handle = batch->krc;
    const struct krc_topic_partition *place = &batch->place;
    KRC_HOLD(handle);
    if (next_offset < batch->item.from || next_offset > batch->item.to)
        return krc_fail(error, KRC_E_INVALID,
                        "%s-%d: cannot acknowledge offset %lld in a batch from %lld to %lld",
                        place->topic, (int)place->partition, (long long)next_offset,
                        (long long)batch->item.from, (long long)batch->item.to);
    if (batch->retried_from == KRC_ROLLED_BACK)
        return 1;
    if (krc_is_retry_due(handle))
        krc_batches_take_back(handle);
    return krc_ack_checked(handle, place->topic, place->partition,
                           krc_least(next_offset, batch->retried_from), &place->topic_id,
                           batch->item.epoch, error);
}
