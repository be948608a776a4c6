/*
 * Implements krc_set_commit_offset, which seeks if no batch was delivered yet, and otherwise
 * acknowledges.
 */
#include <krc-bindings.h>

#include "consumer/commit/private.h"

/* ---- Before the first batch ------------------------------------------------------------------ */

/*
 * Seeks to `offset`, opens the partition and acknowledges the offset.  Only an open partition has a
 * position to commit, and krc_poll may not have opened it yet.
 */
static int start_at(struct krc_assigned_partition *assigned, int64_t offset, krc_error *error)
{
    const struct krc_topic_partition *place = &assigned->place;
    KRC_TRY(krc_await_partition(assigned->krc, place->topic, place->partition, error));
    KRC_TRY(krc_seek(assigned->krc, place->topic, place->partition, offset, error));
    KRC_TRY(krc_assigned_open_or_end(assigned, error));
    return krc_ack(assigned->krc, place->topic, place->partition, offset, error);
}

/* ---- Among delivered records ----------------------------------------------------------------- */

static int check_named(const krc *handle, const char *topic, int32_t partition, int64_t offset,
                       krc_error *error)
{
    if (krc_find_assigned(handle, topic, partition) == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", topic, (int)partition);
    if (offset < 0)
        return krc_fail(error, KRC_E_INVALID,
                        "%s-%d: cannot commit offset %lld: must be 0 or greater", topic,
                        (int)partition, (long long)offset);
    return KRC_OK;
}

static int set_offset(krc *handle, const char *topic, int32_t partition, int64_t offset,
                      krc_error *error)
{
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    KRC_TRY(check_named(handle, topic, partition, offset, error));
    if (!assigned->work.has_delivered)
        return start_at(assigned, offset, error);
    if (krc_is_retry_due(handle))
        krc_batches_take_back(handle);
    if (assigned->tracker.offsets.position < 0)
        KRC_TRY(krc_await_seeks(handle, error));
    int64_t finished = krc_work_finished(&assigned->work);
    const struct krc_offsets *offsets = &assigned->tracker.offsets;
    /* The application may repeat its last offset, although krc has also acknowledged the
     * transaction markers after this offset. */
    bool is_repeated = offset >= assigned->work.last_ack && offset >= offsets->start;
    if (offset > offsets->position || (offset < finished && !is_repeated))
        return krc_fail(
            error, KRC_E_INVALID,
            "%s-%d: cannot commit offset %lld: it is not between the acknowledged offset, "
            "%lld, and the position, %lld; seek to it first",
            topic, (int)partition, (long long)offset, (long long)finished,
            (long long)offsets->position);
    if (offset >= offsets->acknowledged)
        KRC_TRY(krc_ack(handle, topic, partition, offset, error));
    int rc = offset > offsets->acknowledged ? krc_work_ack_released(&assigned->work, offset, error)
                                            : KRC_OK;
    /* An unknown count of delivered records (rc 1) matters only to an offset store. */
    return rc == 1 && handle->store == NULL ? KRC_OK : rc;
}

int krc_set_commit_offset(krc *handle, const char *topic, int32_t partition, int64_t offset,
                          krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(set_offset(handle, topic, partition, offset, &why), &why, error);
}
