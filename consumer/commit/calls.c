/*
 * Implements krc_commit.  An offset store gets the acknowledged offsets, their accounts and their
 * resets in one transaction.  Without a store, the offsets go to the group.
 */
#include "base/clock.h"
#include "consumer/private.h"
#include "consumer/source/store_trace.h"

/*
 * Returns the commit time to store.  krc_rollback needs commits after a seek to have later times
 * than all commits before the seek, even within one millisecond, or if the clock was set back.
 */
static int64_t commit_time_ms(struct krc_assigned_partition *assigned, int64_t now_ms)
{
    struct krc_reading_origin *origin = &assigned->origin;
    if (!assigned->krc->is_attached)
        return now_ms;
    if (origin->rows_from_ms == KRC_NO_ROW)
        origin->rows_from_ms = krc_least(assigned->history.stored_ms, KRC_NO_ROW - 2) + 1;
    return krc_greatest(now_ms, origin->rows_from_ms);
}

static int put_all(krc *handle, enum krc_commit_scope scope, krc_error *error)
{
    const char *group = krc_store_group(handle->config);
    int64_t now_ms = krc_now_ms();
    /* A replay may have taken over the offset store since krc_open. */
    KRC_TRY(krc_refuse_sink(handle, error));
    if (handle->claims_cluster)
        KRC_TRY(krc_claim_cluster(handle->store, group, krc_cluster_name(handle), error));
    for (struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        if (a->committing.mark.offset < 0)
            continue;
        struct krc_commit_position point = krc_assigned_commit_position(a);
        point.metadata = scope == KRC_COMMIT_NAMED ? a->named.metadata : NULL;
        KRC_TRY(krc_history_put(&a->history, handle->store, group, &point,
                                commit_time_ms(a, now_ms),
                                scope != KRC_COMMIT_NAMED && krc_assigned_settled(a), error));
    }
    return KRC_OK;
}

static int commit_to_store(krc *handle, enum krc_commit_scope scope, krc_error *error)
{
    krc_store_jobs_wait(handle);
    if (krc_choose_commits(handle, scope) == 0)
        return KRC_OK;
    int64_t began_ms = krc_monotonic_ms();
    int rc = krc_store_begin(handle->store, error);
    if (rc >= 0)
        rc = krc_store_end(handle->store, put_all(handle, scope, error), error);
    krc_trace_store_commit(handle->config, krc_monotonic_ms() - began_ms, rc, error);
    krc_stats_count_store_commit(handle->config->stats, rc);
    KRC_TRY(rc);
    handle->claims_cluster = false;
    for (struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        if (a->committing.mark.offset < 0)
            continue;
        struct krc_commit_position point = krc_assigned_commit_position(a);
        krc_trace_stored(handle->config, &a->place, point.offset);
        krc_history_committed(&a->history, &a->history, &point);
        KRC_TRY(krc_assigned_committed(a, krc_assigned_stamp(a, scope), point.offset, error));
    }
    return KRC_OK;
}

/*
 * Waits for the group commit in progress, whose result goes to its own callback.  Only a timeout or
 * an interruption also fails the next commit.
 */
static int await_earlier_commit(krc *handle, krc_error *error)
{
    handle->awaits_commit = true;
    int rc = krc_group_job_wait(handle, error);
    handle->awaits_commit = false;
    return rc == KRC_E_TIMEOUT || rc == KRC_E_INTERRUPTED ? rc : KRC_OK;
}

int krc_await_commits(krc *handle, krc_error *error)
{
    if (handle->is_attached)
        return KRC_OK; /* an attached database has no background commits to wait for */
    krc_store_jobs_wait(handle);
    KRC_TRY(await_earlier_commit(handle, error));
    if (handle->commit_queue == NULL)
        return KRC_OK;
    if (handle->commit_queue->awaits_seeks)
        (void)!krc_await_seeks(handle, NULL); /* the queued callbacks get the error */
    handle->commit_queue->advance(handle);
    krc_store_jobs_wait(handle);
    return await_earlier_commit(handle, error);
}

static int commit_to_group(krc *handle, enum krc_commit_scope scope, krc_error *error)
{
    if (handle->is_embedded)
        return krc_fail(error, KRC_E_STATE,
                        "an embedded consumer cannot wait for the group coordinator: use "
                        "krc_commit_async");
    KRC_TRY(krc_await_commits(handle, error));
    if (krc_choose_commits(handle, scope) == 0)
        return KRC_OK;
    KRC_TRY(krc_group_job_begin(handle, scope, NULL, NULL, error));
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

/* Waiting for a broker inside the application's transaction would keep its database locked. */
void krc_copy_to_group(krc *handle)
{
    if (handle->store == NULL || !krc_commits_to_group(handle))
        return;
    if (handle->mirror != NULL)
        handle->mirror->mark(handle);
    if (handle->is_attached && krc_store_in_transaction(handle->store))
        return;
    if (handle->is_embedded)
        krc_mirror_to_group(handle);
    else
        mirror_and_wait(handle);
}

int krc_commit_now(krc *handle, enum krc_commit_scope scope, krc_error *error)
{
    if (!krc_has_offsets(handle))
        return krc_fail(
            error, KRC_E_STATE,
            "nothing to commit to: set offset.store.file, or set group.id and bootstrap.servers");
    if (handle->store == NULL)
        return commit_to_group(handle, scope, error);
    KRC_TRY(commit_to_store(handle, scope, error));
    krc_copy_to_group(handle);
    return KRC_OK;
}

/*
 * Commits all partitions.  If a seek's target cannot be found, the other partitions are still
 * committed, except in an attached database, where a failed commit must change nothing.
 */
static int commit_all(krc *handle, krc_error *error)
{
    krc_error unlocated;
    int rc = krc_has_offsets(handle) ? krc_await_seeks(handle, &unlocated) : KRC_OK;
    if (rc >= 0 || !handle->is_attached)
        KRC_TRY(krc_commit_now(handle, KRC_COMMIT_ALL, error));
    return krc_return(rc < 0 ? rc : KRC_OK, &unlocated, error);
}

int krc_commit(krc *handle, krc_error *error)
{
    KRC_HOLD(handle);
    KRC_TIME_CALL(handle->client);
    krc_error why = {0};
    krc_batches_take_back(handle);
    return krc_return(commit_all(handle, &why), &why, error);
}

int krc_commit_begin(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                     krc_error *error)
{
    return handle->store == NULL && krc_commits_to_group(handle)
               ? krc_group_job_begin(handle, scope, done, arg, error)
               : krc_store_job_begin(handle, scope, done, arg, error);
}
