/* Implements krc_commit and krc_commit_async, which commit the acknowledged offsets. */
#include "consumer/commit/private.h"

/*
 * Commits all partitions.  If a seek's target cannot be found, the other partitions are still
 * committed, except in an attached database, where a failed commit must change nothing.
 */
static int commit_all(krc *handle, krc_error *error)
{
    krc_error unlocated;
    int rc = krc_has_offsets(handle) ? krc_await_seeks(handle, &unlocated) : KRC_OK;
    if (rc >= 0 || !handle->is_attached) {
        KRC_TRY(krc_await_commits(handle, error));
        KRC_TRY(krc_commit_now(handle, KRC_COMMIT_ALL, error));
    }
    return krc_return(rc < 0 ? rc : KRC_OK, &unlocated, error);
}

int krc_commit(krc *handle, krc_error *error)
{
    KRC_HOLD(handle);
    KRC_TRY(krc_reader_acknowledge(handle, KRC_WITH_LAST_RECORD, error));
    KRC_TIME_CALL(handle->client);
    krc_error why = {0};
    krc_batches_take_back(handle);
    krc_watch_asked_commit(handle);
    return krc_return(commit_all(handle, &why), &why, error);
}

/* A member that reads log directories has no event loop, so only its callback comes later. */
static int commit_and_report_later(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    struct krc_commit_job *job;
    KRC_TRY(commit_all(handle, error));
    if (done == NULL)
        return KRC_OK;
    KRC_TRY(krc_commit_job_new(handle, KRC_COMMIT_ALL, done, arg, &job, error));
    krc_commit_job_step(krc_machine_of(handle), job, KRC_JOB_ON_END);
    return KRC_OK;
}

static int enqueue(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    struct krc_commit_job *job;
    KRC_TRY(krc_commit_job_new(handle, KRC_COMMIT_ALL, done, arg, &job, error));
    krc_commit_job_defer(handle, job);
    return KRC_OK;
}

static int request_commit(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    const struct krc_commit_machine *machine = krc_machine_of(handle);
    if (handle->client == NULL && handle->alone != NULL)
        return commit_and_report_later(handle, done, arg, error);
    if (handle->client == NULL || handle->is_attached || !krc_has_offsets(handle))
        return krc_fail(error, KRC_E_STATE,
                        "krc_commit_async needs a cluster, and offset.store.file or group.id");
    if (machine->queued != NULL)
        return krc_commit_job_add_caller(machine->queued, done, arg, error);
    int is_located = krc_locate_seeks(handle, error);
    KRC_TRY(is_located);
    if (is_located && krc_commit_job_may_begin(machine))
        return krc_commit_begin(handle, KRC_COMMIT_ALL, done, arg, error);
    return enqueue(handle, done, arg, error);
}

int krc_commit_async(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    KRC_TRY(krc_reader_acknowledge(handle, KRC_WITH_LAST_RECORD, error));
    krc_batches_take_back(handle);
    krc_watch_asked_commit(handle);
    krc_wake_embedded(handle);
    return krc_return(request_commit(handle, done, arg, &why), &why, error);
}
