/* Leaves a group, with or without a last commit, and either blocking or in the background. */
#include <stdlib.h>

#include "consumer/group/private.h"

enum { CLOSE_WAIT_MS = 1000 };

struct krc_leaving {
    enum { LEAVING_ASKED, LEAVING_COMMITS, LEAVING_COMMITTED, LEAVING_SENT } step;
    int64_t deadline_ms;
    krc_committed_fn *done;
    void *arg;
    krc_error error; /* the first error */
};

void krc_release_owned(krc *handle, struct krc_owned_partition *owned)
{
    struct krc_assigned_partition *assigned =
        krc_find_assigned(handle, owned->topic->name, owned->partition);
    if (assigned != NULL)
        krc_assigned_remove(assigned);
    krc_member_release(owned);
}

void krc_quit_group(krc *handle)
{
    struct krc_membership *member = krc_member_of(handle);
    while (handle->assigned != NULL)
        krc_assigned_remove(handle->assigned);
    handle->set.state = KRC_SET_GIVEN_UP;
    if (member == NULL)
        return;
    krc_member_leave(member);
    for (size_t i = 0; i < member->owned_count; i++)
        krc_member_release(&member->owned[i]);
    krc_member_sweep(member);
}

static void begin_to_leave(krc *handle)
{
    atomic_store(&handle->is_stopped, true);
    krc_note_unfinished(handle);
    krc_quit_group(handle);
    handle->joining = KRC_LEFT;
}

static bool has_left(const krc *handle)
{
    return handle->alone != NULL || krc_member_has_left(handle->client->cluster.member);
}

static int commit_last(krc *handle, krc_error *error)
{
    KRC_TRY(krc_await_commits(handle, error));
    krc_tell_urgent(handle);
    if (krc_commits_at(handle, KRC_AT_LEAVE))
        return krc_commit_now(handle, KRC_COMMIT_ACKNOWLEDGED, error);
    krc_copy_to_group(handle);
    return KRC_OK;
}

/* Checks that the consumer has joined a group, even if it has unsubscribed since. */
static int check_leave(const krc *handle, krc_error *error)
{
    if (handle->assigner == NULL || handle->assigner->set_topics == NULL)
        return krc_fail(error, KRC_E_STATE, "the consumer has not joined a group");
    return KRC_OK;
}

/* ---- Waiting -------------------------------------------------------------------------------- */

static bool has_something_to_commit(const krc *handle)
{
    if (krc_is_committing(handle))
        return true;
    if (!krc_commits_at(handle, KRC_AT_LEAVE))
        return false;
    for (const struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed)
        if (krc_committable(a, KRC_COMMIT_ACKNOWLEDGED).mark.offset >= 0)
            return true;
    return false;
}

/* If the coordinator does not respond, the member's session times out. */
static void wait_briefly_until_left(krc *handle)
{
    (void)!krc_client_wait_left(handle->client, krc_loop_now_ms() + CLOSE_WAIT_MS, NULL);
}

static int commit_and_leave(krc *handle, krc_error *error)
{
    KRC_TRY(check_leave(handle, error));
    if (handle->is_embedded)
        return krc_fail(
            error, KRC_E_STATE,
            "an embedded consumer cannot wait for broker responses: use krc_leave_async");
    int64_t deadline_ms = krc_loop_now_ms() + handle->config->api_timeout_ms;
    krc_batches_take_back(handle);
    krc_renew_idle_offsets(handle);
    bool is_idle_reader = handle->reader.hooks != NULL && !has_something_to_commit(handle);
    int committed = commit_last(handle, error);
    if (committed >= 0)
        committed = krc_refuse_never_committing(handle, error);
    krc_note_no_commit(handle, true);
    begin_to_leave(handle);
    if (has_left(handle))
        return committed;
    if (is_idle_reader) {
        wait_briefly_until_left(handle);
        return committed;
    }
    int left = krc_client_wait_left(handle->client, deadline_ms, committed < 0 ? NULL : error);
    return committed < 0 ? committed : left;
}

int krc_leave(krc *handle, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    const struct krc_reader_hooks *reader = handle->reader.hooks;
    if (reader != NULL && krc_commits_at(handle, KRC_AT_LEAVE) && krc_has_offsets(handle) &&
        check_leave(handle, NULL) < 0)
        return krc_return(reader->leave(handle, &why), &why, error);
    /* If the flush fails, so does the commit, but the member still leaves. */
    (void)krc_reader_acknowledge(handle, KRC_WITHOUT_LAST_RECORD, NULL);
    KRC_TIME_CALL(handle->client);
    return krc_return(commit_and_leave(handle, &why), &why, error);
}

/* ---- In the background ---------------------------------------------------------------------- */

static void on_committed(void *arg, const krc_error *error)
{
    struct krc_leaving *leaving = arg;
    leaving->error = *error;
    leaving->step = LEAVING_COMMITTED;
}

static void end_leaving(krc *handle)
{
    struct krc_leaving *leaving = handle->leaving;
    bool was_in_callback = handle->in_callback;
    if (leaving->error.code >= 0 && !has_left(handle))
        (void)krc_fail(&leaving->error, KRC_E_TIMEOUT,
                       "the group coordinator did not answer within default.api.timeout.ms");
    handle->leaving = NULL;
    handle->in_callback = true;
    if (leaving->done != NULL)
        leaving->done(leaving->arg, &leaving->error);
    handle->in_callback = was_in_callback;
    free(leaving);
}

void krc_advance_leaving(krc *handle)
{
    struct krc_leaving *leaving = handle->leaving;
    if (leaving->step == LEAVING_ASKED && !krc_is_committing(handle)) {
        bool asks_group = handle->alone == NULL && krc_commits_at(handle, KRC_AT_LEAVE);
        int rc = asks_group ? krc_commit_begin(handle, KRC_COMMIT_ACKNOWLEDGED, on_committed,
                                               leaving, &leaving->error)
                            : commit_last(handle, &leaving->error);
        leaving->step = rc >= 0 && asks_group ? LEAVING_COMMITS : LEAVING_COMMITTED;
    }
    if (leaving->step == LEAVING_COMMITTED) {
        begin_to_leave(handle);
        leaving->step = LEAVING_SENT;
    }
    if (handle->client != NULL)
        handle->client->cluster.alarm_ms =
            krc_sooner(handle->client->cluster.alarm_ms, leaving->deadline_ms);
    if (leaving->step == LEAVING_SENT &&
        (has_left(handle) || krc_loop_now_ms() >= leaving->deadline_ms))
        end_leaving(handle);
}

static int leave_later(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    KRC_TRY(check_leave(handle, error));
    KRC_TRY(krc_reader_acknowledge(handle, KRC_WITHOUT_LAST_RECORD, error));
    if (handle->leaving != NULL)
        return krc_fail(error, KRC_E_BUSY, "the consumer is leaving its group already");
    if ((handle->leaving = malloc(sizeof *handle->leaving)) == NULL)
        return krc_fail_nomem(error, sizeof *handle->leaving);
    *handle->leaving =
        (struct krc_leaving){.deadline_ms = krc_loop_now_ms() + handle->config->api_timeout_ms,
                             .done = done,
                             .arg = arg};
    krc_stop(handle);
    return KRC_OK;
}

int krc_leave_async(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(leave_later(handle, done, arg, &why), &why, error);
}

/* ---- In krc_close --------------------------------------------------------------------------- */

void krc_leave_on_close(krc *handle)
{
    begin_to_leave(handle);
    if (handle->is_embedded)
        handle->client->cluster.alarm_ms = krc_loop_now_ms() + CLOSE_WAIT_MS;
    else
        wait_briefly_until_left(handle);
    free(handle->leaving);
    handle->leaving = NULL;
}

bool krc_is_still_leaving(const krc *handle)
{
    const struct krc_cluster *cluster = &handle->client->cluster;
    return handle->is_embedded && !krc_member_has_left(cluster->member) &&
           krc_loop_now_ms() < cluster->alarm_ms;
}
