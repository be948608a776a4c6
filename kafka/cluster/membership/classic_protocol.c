/* Requests and responses of JoinGroup, SyncGroup and Heartbeat. */
#include "kafka/cluster/membership/classic_protocol.h"

#include <stdlib.h>

#include "kafka/cluster/membership/leader_plan.h"
#include "kafka/cluster/membership/subscribed.h"
#include "kafka/cluster/membership/unassigned.h"

enum { SUBSCRIPTION_VERSION = KRC_SUBSCRIPTION_NEWEST, FRESH_MS = 10000 };

/* librdkafka's mock cluster refuses members that sync after the leader. */
enum { MOCK_HEAD_START_MS = 300 };

/* Returns whether we rebalance cooperatively.  All our assignors must be cooperative, because the
 * group may choose any of them. */
static bool is_cooperative(const struct krc_membership *member)
{
    for (int i = 0; i < member->settings.assignor_count; i++)
        if (!member->settings.assignors[i]->cooperative)
            return false;
    return true;
}

enum krc_member_event krc_member_rebalance_event(const struct krc_membership *member)
{
    return is_cooperative(member) ? KRC_MEMBER_ON_REBALANCE : KRC_MEMBER_ON_REBALANCE_EAGER;
}

/* Handles error codes that all three responses have in common. */
static enum krc_response_action action_for(struct krc_membership *member, int16_t code)
{
    switch (code) {
    case KRC_KAFKA_REBALANCE_IN_PROGRESS:
        member->event = krc_member_rebalance_event(member);
        return KRC_RESPONSE_FINAL;
    /* The coordinator does not know our member id, so rejoin as a new member. */
    case KRC_KAFKA_UNKNOWN_MEMBER_ID:
        krc_member_forget_id(member);
        member->event = KRC_MEMBER_ON_FENCED;
        return KRC_RESPONSE_FINAL;
    /* Rejoin with the same member id, or we would be in the group twice. */
    case KRC_KAFKA_ILLEGAL_GENERATION:
        member->event = KRC_MEMBER_ON_FENCED;
        return KRC_RESPONSE_FINAL;
    default:
        break;
    }
    enum krc_response_action action = krc_request_action(&member->request, code);
    if (action == KRC_RESPONSE_FINAL && code != 0)
        krc_member_refused(member, code, (struct krc_bytes){NULL, 0});
    return action;
}

/* ---- JoinGroup ------------------------------------------------------------------------------ */

static bool is_us(const struct krc_membership *member, struct krc_bytes id)
{
    return krc_bytes_compare(id, krc_bytes_of(member->member_id)) == 0;
}

/* Returns whether the group has rebalanced without this static member.  Such a member stays in the
 * group, but other members may have received its partitions.  A group without a leader uses
 * KIP-848, where generations may jump. */
static bool has_missed_rebalance(const struct krc_membership *member,
                                 const struct krc_join_group_response *r)
{
    return member->settings.instance_id[0] != '\0' && member->owned_count > 0 &&
           r->leader.len > 0 && r->generation_id > (int64_t)member->epoch + 1;
}

static enum krc_response_action accept(struct krc_membership *member,
                                       const struct krc_response *answer)
{
    const struct krc_join_group_response *r = answer->response;
    krc_error error;
    struct krc_leader_plan *leader_plan = NULL;
    if (!krc_member_set_id(member, r->member_id))
        return KRC_RESPONSE_RETRY;
    if (has_missed_rebalance(member, r)) {
        member->event = KRC_MEMBER_ON_FENCED;
        return KRC_RESPONSE_FINAL;
    }
    if (is_us(member, r->leader)) {
        if (member->link->now_ms - member->metadata->asked_at_ms > FRESH_MS)
            /* Refresh the metadata before assigning, because members often join to read new
             * partitions. */
            krc_metadata_refresh(member->metadata);
        int rc = krc_leader_plan_new(&leader_plan, member->metadata, r, &error);
        if (rc == KRC_E_NOMEM)
            return KRC_RESPONSE_RETRY;
        if (rc < 0) {
            krc_member_refused(member, KRC_KAFKA_INCONSISTENT_GROUP_PROTOCOL,
                               krc_bytes_of(error.message));
            member->request.rc = KRC_E_REFUSED;
            return KRC_RESPONSE_FINAL;
        }
        if (answer->is_mock && r->member_count > 1)
            leader_plan->held_to_ms = member->link->now_ms + MOCK_HEAD_START_MS;
    }
    krc_leader_plan_free(member->leader_plan);
    member->leader_plan = leader_plan;
    member->skips_assignment = r->skip_assignment;
    krc_member_expect_unassigned(member, member->body.join.instance_id.data != NULL &&
                                             member->body.join.member_id.len == 0);
    member->epoch = r->generation_id;
    member->assignor = krc_assignor_find(r->protocol_name);
    member->event = KRC_MEMBER_ON_ACCEPTED;
    return KRC_RESPONSE_FINAL;
}

static enum krc_response_action joined(struct krc_request *request,
                                       const struct krc_response *answer, int16_t *code)
{
    struct krc_membership *member = request->arg;
    const struct krc_join_group_response *r = answer->response;
    *code = r->error_code;
    switch (r->error_code) {
    case 0:
        return accept(member, answer);
    case KRC_KAFKA_MEMBER_ID_REQUIRED:
        if (member->member_id != NULL) /* the member already had an id */
            krc_backoff_repeat(member->link, &member->backoff);
        else
            *code = 0; /* not an error: the coordinator has given us a member id (KIP-394) */
        member->event = KRC_MEMBER_ON_NAMED;
        return krc_member_set_id(member, r->member_id) ? KRC_RESPONSE_FINAL : KRC_RESPONSE_RETRY;
    default:
        return action_for(member, r->error_code);
    }
}

/* A partition that we own or were assigned, for the subscription. */
struct claimed {
    const char *topic;
    int32_t partition;
};

static int by_place(const void *left, const void *right)
{
    const struct claimed *a = left, *b = right;
    int order = strcmp(a->topic, b->topic);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static bool put_claims(struct krc_membership *member, struct claimed *list, size_t count,
                       struct krc_claims *claims)
{
    claims->topics = krc_arena_take(&member->arena, (count + 1) * sizeof *claims->topics);
    int32_t *partitions = krc_arena_take(&member->arena, (count + 1) * sizeof *partitions);
    if (claims->topics == NULL || partitions == NULL)
        return false;
    qsort(list, count, sizeof *list, by_place);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || strcmp(list[i].topic, list[i - 1].topic) != 0)
            claims->topics[claims->topic_count++] = (struct krc_topic_partitions){
                .topic = krc_bytes_of(list[i].topic), .partitions = &partitions[i]};
        partitions[i] = list[i].partition;
        claims->topics[claims->topic_count - 1].partition_count++;
    }
    return true;
}

static bool claim_owned(struct krc_membership *member, struct krc_claims *claims)
{
    struct claimed *list = krc_arena_take(&member->arena, (member->owned_count + 1) * sizeof *list);
    for (size_t i = 0; list != NULL && i < member->owned_count; i++)
        list[i] = (struct claimed){member->owned[i].topic->name, member->owned[i].partition};
    return list != NULL && put_claims(member, list, member->owned_count, claims);
}

static bool claim_assigned(struct krc_membership *member, struct krc_claims *claims)
{
    struct claimed *list =
        krc_arena_take(&member->arena, (member->assigned_count + 1) * sizeof *list);
    for (size_t i = 0; list != NULL && i < member->assigned_count; i++)
        list[i] = (struct claimed){member->assigned[i].name, member->assigned[i].partition};
    return list != NULL && put_claims(member, list, member->assigned_count, claims);
}

/* Appends our subscription in the form that one assignor needs. */
static int put_subscription(struct krc_membership *member, const struct krc_assignor *assignor,
                            krc_error *error)
{
    struct krc_claims owned = {.generation = member->epoch}, last = owned;
    struct krc_subscription s = {.generation = member->epoch,
                                 .rack = krc_bytes_or_null(member->settings.rack)};
    struct krc_buffer data = {0};
    s.topics = krc_arena_take(&member->arena, (member->topic_count + 1) * sizeof *s.topics);
    if (s.topics == NULL || !claim_owned(member, &owned) || !claim_assigned(member, &last))
        return krc_fail_nomem(error, sizeof s);
    for (size_t i = 0; i < member->topic_count; i++)
        s.topics[s.topic_count++] = krc_bytes_of(member->topics[i]);
    s.owned = owned.topics;
    s.owned_count = owned.topic_count;
    int rc = krc_assignor_user_data(assignor, &last, &data, &s.user_data, error);
    if (rc >= 0)
        rc = krc_subscription_write(&member->bytes, SUBSCRIPTION_VERSION, &s, error);
    krc_buffer_free(&data);
    return rc;
}

static bool put_protocols(struct krc_membership *member, struct krc_join_group_request *r)
{
    krc_error error;
    int count = member->settings.assignor_count;
    r->protocols = krc_arena_take(&member->arena, (size_t)(count + 1) * sizeof *r->protocols);
    if (r->protocols == NULL)
        return false;
    for (int i = 0; i < count; i++) {
        size_t before = member->bytes.len;
        if (put_subscription(member, member->settings.assignors[i], &error) < 0)
            return false;
        r->protocols[r->protocol_count++] = (struct krc_join_group_protocol){
            .name = krc_bytes_of(member->settings.assignors[i]->name),
            .metadata = {NULL, member->bytes.len - before}};
    }
    const uint8_t *at = member->bytes.data; /* the buffer is complete, so pointers stay valid */
    for (int i = 0; i < count; i++) {
        r->protocols[i].metadata.data = at;
        at += r->protocols[i].metadata.len;
    }
    return true;
}

/* Clears the previous request.  Also schedules a retry, in case memory runs out. */
static void begin_request(struct krc_membership *member)
{
    krc_request_drop(&member->request);
    krc_arena_reset(&member->arena);
    member->bytes.len = 0;
    member->next_heartbeat_ms = member->link->now_ms + member->link->settings.retry_backoff_ms;
}

void krc_member_join_classic(struct krc_membership *member)
{
    struct krc_join_group_request *r = &member->body.join;
    begin_request(member);
    if (!krc_member_knows_topics(member)) {
        krc_metadata_refresh(member->metadata);
        return;
    }
    krc_member_find_topics(member);
    member->has_new_topics = false;
    *r = (struct krc_join_group_request){
        .group = krc_bytes_of(member->settings.group),
        .session_timeout_ms = (int32_t)member->settings.session_timeout_ms,
        .rebalance_timeout_ms = (int32_t)member->settings.max_poll_interval_ms,
        .member_id = krc_bytes_of(member->member_id == NULL ? "" : member->member_id),
        .instance_id = krc_bytes_or_null(member->settings.instance_id),
        .protocol_type = krc_bytes_of("consumer")};
    if (put_protocols(member, r))
        krc_member_send(member, &krc_join_group_api, r, r->rebalance_timeout_ms, joined);
}

/* ---- SyncGroup ------------------------------------------------------------------------------ */

static bool keep_assignment(struct krc_membership *member, const struct krc_assignment *from)
{
    static const struct krc_uuid none;
    krc_member_forget_assignment(member);
    for (int32_t t = 0; t < from->topic_count; t++) {
        const struct krc_topic_partitions *topic = &from->topics[t];
        if (!krc_topic_name_is_valid(member->metadata, topic->topic))
            continue; /* the group leader is another client, and may send invalid names */
        if (krc_member_rejects_topic(member, topic->topic))
            continue;
        for (int32_t i = 0; i < topic->partition_count; i++)
            if (!krc_member_assign(member, topic->topic, &none, topic->partitions[i]))
                return false;
    }
    return true;
}

static enum krc_response_action take_share(struct krc_membership *member, struct krc_bytes bytes)
{
    struct krc_assignment assignment = {0};
    struct krc_arena arena = {0};
    krc_error error;
    int rc = bytes.len == 0 ? KRC_OK : krc_assignment_read(bytes, &assignment, &arena, &error);
    bool kept = rc >= 0 && keep_assignment(member, &assignment);
    krc_arena_free(&arena);
    if (rc == KRC_E_CORRUPT) {
        krc_member_refused(member, KRC_KAFKA_INCONSISTENT_GROUP_PROTOCOL,
                           krc_bytes_of(error.message));
        member->request.rc = KRC_E_REFUSED;
        return KRC_RESPONSE_FINAL;
    }
    if (kept)
        member->event = krc_member_check_assignment(member);
    return kept ? KRC_RESPONSE_FINAL : KRC_RESPONSE_RETRY;
}

static enum krc_response_action synced(struct krc_request *request,
                                       const struct krc_response *answer, int16_t *code)
{
    const struct krc_sync_group_response *r = answer->response;
    *code = r->error_code;
    return r->error_code == 0 ? take_share(request->arg, r->assignment)
                              : action_for(request->arg, r->error_code);
}

static bool is_leader(const struct krc_membership *member)
{
    return member->leader_plan != NULL && member->assignor != NULL;
}

/* Adds the assignment that we made as the leader. */
static bool put_plan(struct krc_membership *member, struct krc_sync_group_request *r)
{
    krc_error error;
    size_t count = (size_t)member->leader_plan->member_count;
    r->assignments = krc_arena_take(&member->arena, (count + 1) * sizeof *r->assignments);
    if (r->assignments == NULL ||
        krc_leader_plan_make(member->leader_plan, member->metadata, member->assignor,
                             &member->bytes, r->assignments, &error) < 0)
        return false;
    r->assignment_count = member->skips_assignment ? 0 : (int32_t)count;
    return true;
}

void krc_member_sync_classic(struct krc_membership *member)
{
    struct krc_sync_group_request *r = &member->body.sync;
    begin_request(member);
    if (is_leader(member) && !krc_leader_plan_is_known(member->leader_plan, member->metadata)) {
        krc_metadata_refresh(member->metadata);
        return;
    }
    if (is_leader(member) && member->link->now_ms < member->leader_plan->held_to_ms) {
        member->next_heartbeat_ms = member->leader_plan->held_to_ms;
        return;
    }
    *r = (struct krc_sync_group_request){
        .group = krc_bytes_of(member->settings.group),
        .generation_id = member->epoch,
        .member_id = krc_bytes_of(member->member_id),
        .instance_id = krc_bytes_or_null(member->settings.instance_id),
        .protocol_type = krc_bytes_of("consumer"),
        .protocol_name =
            krc_bytes_or_null(member->assignor == NULL ? NULL : member->assignor->name)};
    if (!is_leader(member) || put_plan(member, r))
        krc_member_send(member, &krc_sync_group_api, r, member->settings.max_poll_interval_ms,
                        synced);
}

bool krc_member_plan_is_old(const struct krc_membership *member)
{
    return is_leader(member) && krc_leader_plan_is_old(member->leader_plan, member->metadata);
}

/* ---- Heartbeat ------------------------------------------------------------------------------ */

static enum krc_response_action heard(struct krc_request *request,
                                      const struct krc_response *answer, int16_t *code)
{
    const struct krc_heartbeat_response *r = answer->response;
    *code = r->error_code;
    return action_for(request->arg, r->error_code);
}

void krc_member_heartbeat_classic(struct krc_membership *member)
{
    struct krc_heartbeat_request *r = &member->body.heartbeat;
    begin_request(member);
    *r = (struct krc_heartbeat_request){.group = krc_bytes_of(member->settings.group),
                                        .generation_id = member->epoch,
                                        .member_id = krc_bytes_of(member->member_id),
                                        .instance_id =
                                            krc_bytes_or_null(member->settings.instance_id)};
    krc_member_send(member, &krc_heartbeat_api, r, 0, heard);
}
