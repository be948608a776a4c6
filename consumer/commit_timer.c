/*
 * enable.auto.commit: polls commit finished work at intervals.  Nobody waits for such a commit, so its
 * failure is a note, and the next one tries again.
 */
#include "consumer/private.h"

static void note_failure(void *handle, const krc_error *error)
{
    if (error->code < 0)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error->message);
}

static void schedule(krc *handle)
{
    handle->commit_timer.due_ms = krc_loop_now_ms() + handle->config->commit_interval_ms;
    if (handle->client != NULL)
        handle->client->cluster.alarm_ms = handle->commit_timer.due_ms;
}

static void tick(krc *handle)
{
    const enum krc_commit_scope scope = KRC_COMMIT_ACKNOWLEDGED;
    krc_error error;
    if (krc_loop_now_ms() < handle->commit_timer.due_ms || handle->group_job != NULL ||
        handle->store_jobs != NULL)
        return;
    schedule(handle);
    if (krc_choose_commits(handle, scope) == 0)
        return;
    krc_committed_fn *done =
        handle->store != NULL ? note_failure : NULL; /* a group's job notes it */
    int rc = handle->client == NULL ? krc_commit_now(handle, scope, &error)
                                    : krc_commit_begin(handle, scope, done, handle, &error);
    if (rc < 0)
        note_failure(handle, &error);
}

void krc_commit_timer_start(krc *handle)
{
    if (!handle->config->auto_commit || handle->commit_timer.tick != NULL)
        return;
    handle->commit_timer.tick = tick;
    schedule(handle);
}
