/*
 * Keeps Kafka from expiring the offsets of idle partitions.
 *
 * Unless a member subscribes to its topic, an offset expires offsets.retention.minutes after its own
 * last commit, and commits include only offsets that have changed.  So krc sends the group's offsets back
 * when their partitions begin, and then every hour.  It fetches them first, because another client may
 * have committed since they were loaded, and because they may have metadata.
 *
 * An empty classic group is different: all its offsets expire together, counted from the time when its
 * last member has left.  So its members need no renewal, and other consumers cannot renew.
 */
#include <stdio.h>
#include <stdlib.h>

#include "consumer/commit/private.h"

/* Nobody asked for the renewal, so it must not delay a stop for long. */
enum { STOP_WAIT_MS = 1000, END_WAIT_MS = 5000 };

/* ---- A classic group that has had members ---------------------------------------------------- */

struct krc_group_inquiry {
    struct krc_request request;
    struct krc_describe_groups_request body;
    struct krc_bytes group;
};

/* DescribeGroups knows only classic groups, and these have a protocol type once a member has joined. */
static enum krc_response_action take_description(struct krc_request *request,
                                                 const struct krc_response *response, int16_t *code)
{
    char text[440];
    krc *handle = request->arg;
    const struct krc_describe_groups_response *described = response->response;
    if (described->group_count != 1)
        return KRC_RESPONSE_FINAL;
    const struct krc_described_group *group = described->groups;
    if ((*code = group->error_code) != 0 || group->protocol_type.len == 0 ||
        krc_bytes_compare(group->state, krc_bytes_of("Empty")) != 0)
        return krc_request_action(request, *code);
    snprintf(
        text, sizeof text,
        "group %.150s has had members, so Kafka deletes all its offsets "
        "offsets.retention.minutes after the last one has left, despite the commits of this "
        "consumer, which has not joined: join the group, or copy its offsets to a new group.id",
        handle->config->group_id);
    krc_note(&handle->client->cluster.link, KRC_KIND_LIKELY_BUG, "", text);
    return KRC_RESPONSE_FINAL;
}

/* A program that commits only when it is told to may just be moving a stopped service's offsets. */
static void ask_for_past_members(krc *handle)
{
    struct krc_cluster *cluster = &handle->client->cluster;
    if (handle->commits.inquiry != NULL || cluster->member != NULL ||
        !krc_commits_at(handle, KRC_AT_TIMER))
        return;
    struct krc_coordinator *coordinator =
        krc_coordinator_of(&cluster->coordinators, KRC_GROUP, handle->config->group_id);
    struct krc_group_inquiry *inquiry = coordinator != NULL ? calloc(1, sizeof *inquiry) : NULL;
    if (inquiry == NULL)
        return;
    inquiry->group = krc_bytes_of(handle->config->group_id);
    inquiry->body = (struct krc_describe_groups_request){&inquiry->group, 1};
    inquiry->request = (struct krc_request){.coordinator = coordinator,
                                            .node_id = -1,
                                            .purpose = KRC_FOR_REQUESTS,
                                            .api = &krc_describe_groups_api,
                                            .body = &inquiry->body,
                                            .resend = KRC_RESEND_NEVER,
                                            .take = take_description,
                                            .arg = handle};
    handle->commits.inquiry = inquiry;
    krc_request_begin(&cluster->requests, &inquiry->request);
}

/* ---- Renewing -------------------------------------------------------------------------------- */

/* With an offset store, mirror.c sends all of the store's offsets in each run. */
static bool renews(const krc *handle)
{
    if (!krc_commits_to_group(handle) || handle->store != NULL || krc_has_producer(handle))
        return false;
    /* A run without new records counts as committing, but a program that has only looked does not. */
    if (handle->joining == KRC_NOT_JOINED)
        return handle->commits.has_committed ||
               (krc_commits_at(handle, KRC_AT_TIMER) && handle->unfinished == 0);
    return handle->joining == KRC_JOINED && !krc_member_of(handle)->settings.is_classic;
}

static bool is_idle(const struct krc_assigned_partition *assigned)
{
    return assigned->resumes && assigned->opening > 0 && !assigned->was_committed &&
           !assigned->tracker.has_no_commit && assigned->revocation == KRC_REVOKE_NONE;
}

/* `takes_all` includes the partitions that have not begun, which may be paused. */
static void begin_renewal(krc *handle, bool takes_all)
{
    struct krc_commit_job *job;
    krc_error ignored;
    handle->commits.is_renewal_due = false;
    int rc = krc_commit_job_new(handle, KRC_COMMIT_RENEWAL, NULL, NULL, &job, &ignored);
    if (rc < 0)
        return;
    for (struct krc_assigned_partition *a = handle->assigned; rc >= 0 && a != NULL; a = a->next)
        if (is_idle(a) && (a->has_begun || takes_all))
            rc = krc_commit_job_add(
                job, (struct krc_chosen_offset){.assigned = a, .needs_check = true}, &ignored);
    if (rc < 0 || job->count == 0) {
        krc_commit_job_drop(handle, job);
        return;
    }
    ask_for_past_members(handle);
    (void)!krc_commit_job_begin(handle, job, &ignored);
}

void krc_renewal_tick(krc *handle, int64_t now_ms)
{
    struct krc_commits *commits = &handle->commits;
    bool is_time = commits->renew_all_ms != 0 && now_ms >= commits->renew_all_ms;
    if (!renews(handle)) {
        commits->is_renewal_due = false;
        commits->renew_all_ms = 0;
        return;
    }
    if (krc_is_committing(handle) || !krc_commit_may_begin(handle))
        return;
    if (is_time || commits->renew_all_ms == 0)
        commits->renew_all_ms = now_ms + KRC_RENEWAL_INTERVAL_MS;
    for (struct krc_assigned_partition *a = handle->assigned; is_time && a != NULL; a = a->next)
        a->was_committed = false;
    begin_renewal(handle, is_time);
}

/* ---- At the end ------------------------------------------------------------------------------ */

static struct krc_commit_job *running_renewal(krc *handle)
{
    struct krc_commit_job *job = krc_machine_of(handle)->sender;
    return job != NULL && job->scope == KRC_COMMIT_RENEWAL ? job : NULL;
}

/* An interrupt does not end the wait, because applications interrupt a consumer in order to close it. */
static void await_renewal(krc *handle, int64_t deadline_ms)
{
    for (struct krc_commit_job *job; (job = running_renewal(handle)) != NULL;)
        if (krc_send_advance(handle, job) != 0 || krc_loop_now_ms() >= deadline_ms)
            krc_commit_job_drop(handle, job);
        else
            krc_loop_wait(handle->client->loop, deadline_ms);
}

void krc_renew_idle_offsets(krc *handle)
{
    if (!renews(handle) || handle->is_embedded)
        return;
    int64_t deadline_ms = krc_loop_now_ms() + (handle->unfinished > 0 ? STOP_WAIT_MS : END_WAIT_MS);
    deadline_ms = krc_sooner(deadline_ms, handle->client->call_ends_ms);
    await_renewal(handle, deadline_ms);
    if (!krc_commit_may_begin(handle))
        return;
    if (krc_loop_now_ms() < deadline_ms)
        begin_renewal(handle, true);
    await_renewal(handle, deadline_ms);
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        a->was_committed |= is_idle(a); /* closing must not wait for it again */
}

void krc_close_renewal(krc *handle)
{
    krc_renew_idle_offsets(handle);
    if (handle->commits.inquiry != NULL)
        krc_request_drop(&handle->commits.inquiry->request);
    free(handle->commits.inquiry);
    handle->commits.inquiry = NULL;
}
