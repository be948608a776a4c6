/*
 * A consumer as a member of a group, which assigns and revokes its partitions.
 */
#include <stdio.h>

#include "consumer/private.h"

/* ---- Assigned and revoked ------------------------------------------------------------------- */

static void push_event(krc *handle, const struct krc_owned_partition *owned,
                       enum krc_event_type type, const char *text)
{
    struct krc_event event = {
        .type = type, .topic = owned->topic->name, .partition = owned->partition};
    snprintf(event.message, sizeof event.message, "%s", text);
    krc_push_event(handle, &event);
    handle->has_group_events = true;
}

static int assign(krc *handle, struct krc_owned_partition *owned, krc_error *error)
{
    struct krc_assigned_partition *assigned;
    KRC_TRY(krc_add_assigned(handle, owned->topic, NULL, owned->partition, KRC_STORED, KRC_NO_END,
                             &assigned, error));
    krc_member_confirm(owned);
    push_event(handle, owned, KRC_EVENT_ASSIGNED, "assigned by the group");
    handle->seen_generation = 0;
    return KRC_OK;
}

static struct krc_assigned_partition *assigned_of(const krc *handle,
                                                  const struct krc_owned_partition *owned)
{
    return krc_find_assigned(handle, owned->topic->name, owned->partition);
}

static void release(krc *handle, struct krc_owned_partition *owned)
{
    struct krc_assigned_partition *assigned = assigned_of(handle, owned);
    if (assigned != NULL)
        krc_assigned_remove(assigned);
    krc_member_release(owned);
}

static void drop_lost(krc *handle, struct krc_owned_partition *owned)
{
    push_event(handle, owned, KRC_EVENT_FENCED,
               "this member has lost it; its next owner gets the records that were not committed");
    release(handle, owned);
}

static bool is_out(const krc *handle, const struct krc_assigned_partition *assigned)
{
    for (const struct krc_batch *batch = handle->out; batch != NULL; batch = batch->next)
        if (batch->assigned == assigned)
            return true;
    return false;
}

/* Revoke: notify, wait until no batch is out, commit what was acknowledged.  The rest is delivered
 * again elsewhere.  Each call takes the step that is due. */
static void revoke(krc *handle, struct krc_owned_partition *owned)
{
    struct krc_assigned_partition *assigned = assigned_of(handle, owned);
    if (assigned == NULL) {
        release(handle, owned);
    } else if (assigned->revocation == KRC_REVOKE_NONE) {
        assigned->revocation = KRC_REVOKE_REPORTED;
        krc_assigned_pause(assigned, true);
        push_event(
            handle, owned, KRC_EVENT_REVOKED,
            "the group assigns it to another member: offsets that are acknowledged by the next "
            "krc_poll are committed first");
    } else if (is_out(handle, assigned) || assigned->revocation == KRC_REVOKE_COMMITTING) {
        return;
    } else if (assigned->revocation == KRC_REVOKE_REPORTED &&
               krc_committable(assigned, KRC_COMMIT_ACKNOWLEDGED) >= 0) {
        assigned->revocation = KRC_REVOKE_WILL_COMMIT;
    } else if (assigned->revocation != KRC_REVOKE_WILL_COMMIT) {
        release(handle, owned);
    }
}

/* One commit for all that are revoked. */
static void commit_revoked(krc *handle)
{
    bool any = false;
    krc_error error;
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        any |= a->revocation == KRC_REVOKE_WILL_COMMIT;
    if (!any || handle->group_job != NULL)
        return;
    int rc = krc_group_job_begin(handle, KRC_COMMIT_REVOKED, NULL, NULL, &error);
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->revocation == KRC_REVOKE_WILL_COMMIT)
            a->revocation = rc < 0 ? KRC_REVOKE_TRIED : KRC_REVOKE_COMMITTING;
    if (rc < 0)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
}

static int follow(krc *handle, struct krc_owned_partition *owned, krc_error *error)
{
    switch (owned->phase) {
    case KRC_PARTITION_ASSIGNED:
        return assign(handle, owned, error);
    case KRC_PARTITION_REVOKING:
        revoke(handle, owned);
        break;
    case KRC_PARTITION_LOST:
        drop_lost(handle, owned);
        break;
    case KRC_PARTITION_OWNED:
        break;
    }
    return KRC_OK;
}

/* A sweep may change the partitions that are left, or add some. */
static int follow_all(krc *handle, struct krc_membership *member, krc_error *error)
{
    int rc = KRC_OK;
    uint64_t before;
    do {
        before = member->changes;
        for (size_t i = member->owned_count; rc >= 0 && i-- > 0;)
            rc = follow(handle, &member->owned[i], error);
        krc_member_sweep(member);
    } while (rc >= 0 && member->changes != before);
    return rc;
}

static bool are_all_owned(const struct krc_membership *member)
{
    for (size_t i = 0; i < member->owned_count; i++)
        if (member->owned[i].phase != KRC_PARTITION_OWNED)
            return false;
    return true;
}

/* Each poll calls this, so it must not visit the partitions while nothing changes. */
static int follow_changes(krc *handle, struct krc_membership *member, krc_error *error)
{
    if (handle->followed_changes == member->changes)
        return KRC_OK;
    KRC_TRY(follow_all(handle, member, error));
    commit_revoked(handle);
    if (are_all_owned(member))
        handle->followed_changes = member->changes;
    return KRC_OK;
}

static int follow_group(krc *handle, krc_error *error)
{
    struct krc_membership *member = handle->client->cluster.member;
    if (!handle->is_embedded || handle->out == NULL || handle->has_progressed)
        krc_member_polled(member); /* else the application may be stuck */
    handle->has_progressed = false;
    KRC_TRY(follow_changes(handle, member, error));
    if (member->state != KRC_MEMBER_REFUSED || handle->reported_refusal)
        return KRC_OK;
    handle->reported_refusal = handle->is_embedded;
    return krc_member_explain(member, error);
}

/* ---- Leave ---------------------------------------------------------------------------------- */

static int leave(krc *handle, int64_t deadline_ms, krc_error *error)
{
    struct krc_membership *member = handle->client->cluster.member;
    krc_member_leave(member);
    for (size_t i = 0; i < member->owned_count; i++)
        release(handle, &member->owned[i]);
    krc_member_sweep(member);
    return krc_client_wait_left(handle->client, deadline_ms, error);
}

static void leave_on_close(krc *handle)
{
    enum { WAIT_MS = 1000 };
    int64_t deadline_ms = handle->is_embedded ? 0 : krc_loop_now_ms() + WAIT_MS;
    (void)leave(handle, deadline_ms, NULL); /* else the session times out */
    free(handle->member_id);
}

static int commit_and_leave(krc *handle, krc_error *error)
{
    struct krc_membership *member = handle->client == NULL ? NULL : handle->client->cluster.member;
    if (member == NULL || handle->is_embedded)
        return krc_fail(error, KRC_E_STATE, "%s",
                        member == NULL
                            ? "no group was joined"
                            : "an embedded consumer cannot wait for answers: krc_close leaves the "
                              "group");
    int64_t deadline_ms = krc_loop_now_ms() + handle->config->api_timeout_ms;
    krc_batches_take_back(handle);
    int committed = krc_commit_now(handle, KRC_COMMIT_ACKNOWLEDGED, error);
    int left = leave(handle, deadline_ms, committed < 0 ? NULL : error);
    return committed < 0 ? committed : left;
}

int krc_leave(krc *handle, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(commit_and_leave(handle, &why), &why, error);
}

/* ---- Join ----------------------------------------------------------------------------------- */

/* A group may always assign more. */
static bool is_complete(const krc *handle)
{
    (void)handle;
    return false;
}

static bool withholds(const krc *handle)
{
    return krc_member_is_in_doubt(handle->client->cluster.member);
}

static const struct krc_assigner assigner = {follow_group, NULL, is_complete, leave_on_close,
                                             withholds};

static int check_join(const krc *handle, krc_error *error)
{
    if (handle->client == NULL)
        return krc_fail(error, KRC_E_INVALID, "joining a group needs a cluster");
    if (handle->config->group_id[0] == '\0')
        return krc_fail(error, KRC_E_STATE, "cannot join a group: group.id is not set");
    if (handle->store != NULL)
        return krc_fail(error, KRC_E_STATE,
                        "cannot join group %s with an offset store: members continue at the "
                        "offsets that the group has committed",
                        handle->config->group_id);
    if (handle->client->cluster.member != NULL)
        return krc_fail(error, KRC_E_STATE,
                        "cannot join group %s: a consumer can join only once; use krc_set_topics, "
                        "or open another one",
                        handle->config->group_id);
    if (handle->config->heartbeat_thread == KRC_THREAD_YES &&
        (handle->is_embedded || handle->in_callback))
        return krc_fail(error, KRC_E_INVALID,
                        "heartbeat.thread cannot be used in the application's loop or in a "
                        "callback: hand slow batches to other threads");
    if (handle->assigned_count > 0 || handle->subscriptions != NULL)
        return krc_fail(error, KRC_E_STATE,
                        "cannot join group %s: partitions are assigned or subscribed to already",
                        handle->config->group_id);
    return KRC_OK;
}

static int join(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    KRC_TRY(check_join(handle, error));
    struct krc_client *client = handle->client;
    KRC_TRY(krc_client_join(client, topics, count, error));
    if (handle->config->heartbeat_thread == KRC_THREAD_YES &&
        krc_keeper_start(&client->keeper, &client->cluster, client->loop, error) < 0) {
        krc_member_close(&client->cluster.member); /* nothing was sent yet */
        return error->code;
    }
    handle->assigner = &assigner;
    handle->seen_generation = 0;
    handle->reported_end = false;
    return KRC_OK;
}

int krc_join(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    krc_error why = {0};
    return krc_return(join(handle, topics, count, &why), &why, error);
}
