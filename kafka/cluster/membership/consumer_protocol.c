/* Requests and responses of ConsumerGroupHeartbeat. */
#include "kafka/cluster/membership/consumer_protocol.h"

#include <stdio.h>
#include <stdlib.h>

#include "kafka/cluster/membership/subscribed.h"

enum { INTERVAL_LEAST_MS = 100 }; /* minimum between heartbeats, whatever the coordinator says */

/* ---- The response --------------------------------------------------------------------------- */

static bool keep_assignment(struct krc_membership *member,
                            const struct krc_consumer_group_heartbeat_response *r)
{
    /* The new assignment may revoke a partition whose topic is not in our metadata yet.  The
     * coordinator then waits for our list of owned partitions. */
    member->reports_owned |= member->unresolved > 0;
    krc_member_forget_assignment(member);
    for (int32_t t = 0; t < r->assignment_count; t++)
        for (int32_t i = 0; i < r->assignment[t].partition_count; i++)
            if (!krc_member_assign(member, (struct krc_bytes){NULL, 0}, &r->assignment[t].id,
                                   r->assignment[t].partitions[i]))
                return false;
    return true;
}

static enum krc_response_action accept(struct krc_membership *member,
                                       const struct krc_consumer_group_heartbeat_response *r)
{
    if (r->member_id.data != NULL && !krc_member_set_id(member, r->member_id))
        return KRC_RESPONSE_RETRY;
    member->epoch = r->member_epoch;
    int64_t interval_ms = krc_sooner(r->heartbeat_interval_ms, member->lease.session_ms / 2);
    member->interval_ms = interval_ms > INTERVAL_LEAST_MS ? interval_ms : INTERVAL_LEAST_MS;
    if (r->assignment_count >= 0 && !keep_assignment(member, r))
        return KRC_RESPONSE_RETRY;
    if (r->assignment_count >= 0 || member->state == KRC_MEMBER_JOINING)
        member->event = krc_member_check_assignment(member);
    return KRC_RESPONSE_FINAL;
}

/* Waits for the session of the previous static member to time out, because that member did not
 * leave. */
static enum krc_response_action wait_for_predecessor(struct krc_membership *member)
{
    char text[200];
    snprintf(text, sizeof text,
             "another member uses group.instance.id=%s; waiting until it has left or timed out",
             member->settings.instance_id);
    if (!member->noted_waiting)
        krc_note(member->link, KRC_KIND_STALLED, "", text);
    member->noted_waiting = true;
    return KRC_RESPONSE_RETRY;
}

static enum krc_response_action heard(struct krc_request *request,
                                      const struct krc_response *answer, int16_t *code)
{
    struct krc_membership *member = request->arg;
    const struct krc_consumer_group_heartbeat_response *r = answer->response;
    *code = r->error_code;
    switch (r->error_code) {
    case 0:
        return accept(member, r);
    case KRC_KAFKA_UNKNOWN_MEMBER_ID:
    case KRC_KAFKA_FENCED_MEMBER_EPOCH:
        member->event = KRC_MEMBER_ON_FENCED;
        return KRC_RESPONSE_FINAL;
    case KRC_KAFKA_GROUP_ID_NOT_FOUND:
        if (member->epoch == KRC_MEMBER_JOINS)
            break; /* a group of another kind has this name */
        member->event = KRC_MEMBER_ON_FENCED;
        return KRC_RESPONSE_FINAL;
    case KRC_KAFKA_UNRELEASED_INSTANCE_ID:
        return wait_for_predecessor(member);
    default:
        break;
    }
    enum krc_response_action action = krc_request_action(request, r->error_code);
    if (action == KRC_RESPONSE_FINAL)
        krc_member_refused(member, r->error_code, r->error_message);
    return action;
}

/* ---- The request ---------------------------------------------------------------------------- */

/* Lists the assigned partitions whose topics are not resolved yet as owned.  They may be resolved
 * and read before the response arrives, and the coordinator gives an unlisted partition to another
 * member at once. */
static void put_unresolved(struct krc_membership *member,
                           struct krc_consumer_group_heartbeat_request *r, int32_t *partitions)
{
    for (size_t i = 0; i < member->assigned_count; i++) {
        const struct krc_assigned *a = &member->assigned[i];
        if (a->topic != NULL)
            continue;
        *partitions = a->partition;
        r->topics[r->topic_count++] = (struct krc_consumer_group_heartbeat_topic){
            .id = a->id, .partitions = partitions++, .partition_count = 1};
    }
}

/* Adds the owned partitions, grouped by topic. */
static bool put_owned(struct krc_membership *member, struct krc_consumer_group_heartbeat_request *r)
{
    size_t most = member->owned_count + member->assigned_count + 1;
    r->topics = krc_arena_take(&member->arena, most * sizeof *r->topics);
    int32_t *partitions = krc_arena_take(&member->arena, most * sizeof *partitions);
    if (r->topics == NULL || partitions == NULL)
        return false;
    r->topic_count = 0;
    for (size_t i = 0; i < member->owned_count; i++) {
        const struct krc_owned_partition *owned = &member->owned[i];
        if (i == 0 || owned->topic != owned[-1].topic)
            r->topics[r->topic_count++] = (struct krc_consumer_group_heartbeat_topic){
                .id = owned->topic->id, .partitions = &partitions[i]};
        partitions[i] = owned->partition;
        r->topics[r->topic_count - 1].partition_count++;
    }
    put_unresolved(member, r, &partitions[member->owned_count]);
    return true;
}

static bool put_subscription(struct krc_membership *member,
                             struct krc_consumer_group_heartbeat_request *r)
{
    r->rack_id = krc_bytes_or_null(member->settings.rack);
    r->rebalance_timeout_ms = (int32_t)member->settings.max_poll_interval_ms;
    r->server_assignor = krc_bytes_or_null(member->settings.server_assignor);
    r->subscribed_topic_names =
        krc_arena_take(&member->arena, (member->topic_count + 1) * sizeof(struct krc_bytes));
    if (r->subscribed_topic_names == NULL)
        return false;
    for (size_t i = 0; i < member->topic_count; i++)
        r->subscribed_topic_names[i] = krc_bytes_of(member->topics[i]);
    r->subscribed_topic_name_count = (int32_t)member->topic_count;
    member->has_new_topics = false;
    return true;
}

static void invent_id(struct krc_membership *member)
{
    char id[33];
    snprintf(id, sizeof id, "%016llx%016llx", (unsigned long long)krc_random(member->link),
             (unsigned long long)krc_random(member->link));
    member->member_id = strdup(id);
}

/* Returns whether the member has the topics that a heartbeat needs.  Brokers admit no member
 * without topics, and the first assignment must include those of the patterns.  After joining, new
 * topics are added with new metadata. */
static bool has_topics(struct krc_membership *member)
{
    if (member->epoch == KRC_MEMBER_JOINS && !krc_member_knows_topics(member)) {
        krc_metadata_refresh(member->metadata);
        return false;
    }
    if (member->epoch == KRC_MEMBER_JOINS)
        krc_member_find_topics(member);
    if (member->topic_count == 0)
        krc_metadata_await_topic(member->metadata);
    return member->topic_count > 0 || member->epoch != KRC_MEMBER_JOINS;
}

void krc_member_heartbeat_consumer(struct krc_membership *member)
{
    struct krc_consumer_group_heartbeat_request *r = &member->body.consumer;
    if (member->member_id == NULL)
        invent_id(member);
    bool ok = member->member_id != NULL && has_topics(member);
    krc_request_drop(&member->request);
    krc_arena_reset(&member->arena);
    *r = (struct krc_consumer_group_heartbeat_request){
        .group = krc_bytes_of(member->settings.group),
        .member_epoch = member->epoch,
        .instance_id = krc_bytes_or_null(member->settings.instance_id),
        .rebalance_timeout_ms = -1,
        .subscribed_topic_name_count = -1,
        .topic_count = -1};
    if (ok && (member->reports_all || member->epoch == KRC_MEMBER_JOINS))
        ok = put_subscription(member, r);
    if (ok && (member->reports_all || member->reports_owned || member->epoch == KRC_MEMBER_JOINS))
        ok = put_owned(member, r);
    member->next_heartbeat_ms = member->link->now_ms + member->link->settings.retry_backoff_ms;
    if (!ok)
        return; /* memory ran out, or there are no topics yet; a later tick retries */
    r->member_id = krc_bytes_of(member->member_id);
    member->reports_all = false;
    member->reports_owned = false;
    krc_member_send(member, &krc_consumer_group_heartbeat_api, r, 0, heard);
}
