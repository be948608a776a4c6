/*
 * Acknowledging and committing: what is acknowledged goes to the offset store, with its account and
 * the resets that led to it, in one transaction; or to the group.
 */
#include <string.h>

#include "base/clock.h"
#include "consumer/private.h"

/* ---- Acknowledging -------------------------------------------------------------------------- */

/* The account of [start, offset), where `offset` lies in the range: exact inside a batch that is
 * held, else that of the range's begin, to which `offset` is moved. */
static struct krc_account account_inside(const struct krc_unacked_range *range, int64_t *offset)
{
    struct krc_account account = range->before;
    if (range->records == NULL || *offset <= range->from) {
        *offset = range->from;
        return account;
    }
    int64_t delivered = krc_records_count_between(range->records, range->from, *offset);
    if (range->records->header.magic == KRC_MAGIC_07)
        delivered = delivered > 0;
    account.delivered += delivered;
    account.absent += *offset - range->from - delivered;
    account.to = *offset;
    return account;
}

static int acknowledge(krc *handle, const char *topic, int32_t partition, int64_t next_offset,
                       krc_error *error)
{
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", topic, (int)partition);
    const struct krc_offsets *offsets = &assigned->tracker.offsets;
    if (next_offset < offsets->acknowledged || next_offset > offsets->position)
        return krc_fail(error, KRC_E_INVALID,
                        "%s-%d: cannot acknowledge offset %lld: must be from %lld to %lld", topic,
                        (int)partition, (long long)next_offset, (long long)offsets->acknowledged,
                        (long long)offsets->position);
    assigned->last_ack = next_offset;
    struct krc_unacked_range *range;
    while ((range = krc_unacked_oldest(&assigned->unacked)) != NULL && range->to <= next_offset)
        krc_unacked_drop_oldest(&assigned->unacked);
    struct krc_account account = offsets->account;
    int32_t epoch = offsets->epoch;
    int64_t offset = next_offset;
    if (range != NULL) {
        account = account_inside(range, &offset);
        epoch = offset > range->from ? range->epoch : range->epoch_before;
    }
    krc_assigned_changed(assigned);
    return offset > offsets->acknowledged
               ? krc_tracker_ack(&assigned->tracker, offset, epoch, &account, error)
               : KRC_OK;
}

int krc_ack(krc *handle, const char *topic, int32_t partition, int64_t next_offset,
            krc_error *error)
{
    krc_error why; /* not cleared: this may be called for each record */
    return krc_return(acknowledge(handle, topic, partition, next_offset, &why), &why, error);
}

/* ---- Committing ----------------------------------------------------------------------------- */

static int put_all(krc *handle, krc_error *error)
{
    const char *group = krc_store_group(handle->config);
    int64_t now_ms = krc_now_ms();
    KRC_TRY(krc_refuse_sink(handle, error)); /* a replay may have begun since krc_open */
    if (handle->claims_cluster)
        KRC_TRY(krc_claim_cluster(handle->store, group, krc_cluster_name(handle), error));
    for (struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        struct krc_point point = krc_assigned_acked(a);
        KRC_TRY(krc_history_put(&a->history, handle->store, group, &point, now_ms,
                                krc_assigned_settled(a), error));
    }
    return KRC_OK;
}

static int commit_to_store(krc *handle, krc_error *error)
{
    krc_store_jobs_wait(handle);
    if (krc_count_uncommitted(handle) == 0)
        return KRC_OK;
    int rc = krc_store_begin(handle->store, error);
    if (rc >= 0)
        rc = krc_store_end(handle->store, put_all(handle, error), error);
    krc_stats_count_store_commit(handle->config->stats, rc);
    KRC_TRY(rc);
    handle->claims_cluster = false;
    for (struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        struct krc_point point = krc_assigned_acked(a);
        krc_history_committed(&a->history, &a->history, &point);
        KRC_TRY(krc_tracker_committed(&a->tracker, a->tracker.offsets.seek_generation,
                                      a->tracker.offsets.acknowledged, error));
    }
    return KRC_OK;
}

/* Its callback has its result.  Only a coordinator that does not answer concerns the next one. */
static int await_earlier_commit(krc *handle, krc_error *error)
{
    handle->awaits_commit = true;
    int rc = krc_group_job_wait(handle, error);
    handle->awaits_commit = false;
    return rc == KRC_E_TIMEOUT || rc == KRC_E_INTERRUPTED ? rc : KRC_OK;
}

static int commit_to_group(krc *handle, krc_error *error)
{
    if (handle->is_embedded)
        return krc_fail(error, KRC_E_STATE,
                        "an embedded consumer cannot wait for the group coordinator: use "
                        "krc_commit_async");
    KRC_TRY(await_earlier_commit(handle, error));
    if (krc_count_uncommitted(handle) == 0)
        return KRC_OK;
    KRC_TRY(krc_group_job_begin(handle, KRC_COMMIT_ALL, NULL, NULL, error));
    return krc_group_job_wait(handle, error);
}

static void mirror_and_wait(krc *handle)
{
    krc_error error;
    int rc = await_earlier_commit(handle, &error);
    if (rc >= 0) {
        krc_mirror_to_group(handle);
        rc = krc_group_job_wait(handle, &error);
    }
    bool is_repeated = rc == KRC_E_INTERRUPTED && handle->mirror_was_interrupted;
    handle->mirror_was_interrupted = rc == KRC_E_INTERRUPTED;
    if (rc < 0 && !is_repeated)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
}

static int commit(krc *handle, krc_error *error)
{
    if (handle->store == NULL && !krc_commits_to_group(handle))
        return krc_fail(error, KRC_E_STATE,
                        "nothing to commit to: set offset.store.file, or group.id with a cluster");
    if (handle->store == NULL)
        return commit_to_group(handle, error);
    KRC_TRY(commit_to_store(handle, error));
    if (!krc_commits_to_group(handle))
        return KRC_OK;
    if (handle->is_embedded)
        krc_mirror_to_group(handle);
    else
        mirror_and_wait(handle);
    return KRC_OK;
}

int krc_commit(krc *handle, krc_error *error)
{
    krc_error why = {0};
    return krc_return(commit(handle, &why), &why, error);
}

static int begin_commit(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    return handle->store == NULL && krc_commits_to_group(handle)
               ? krc_group_job_begin(handle, KRC_COMMIT_ALL, done, arg, error)
               : krc_store_job_begin(handle, done, arg, error);
}

int krc_commit_async(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    krc_error why = {0};
    return krc_return(begin_commit(handle, done, arg, &why), &why, error);
}
