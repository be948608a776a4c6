/*
 * Counts the partitions of the subscribed topics, in the metadata and in the group's assignments.
 */
#include "kafka/cluster/membership/unassigned.h"

#include "kafka/cluster/membership/leader_plan.h"
#include "kafka/cluster/membership/subscribed.h"

/* Counts the partitions of the subscribed topics.  The group leader counts the topics of all
 * members. */
static int64_t count_subscribed(const struct krc_membership *member)
{
    const struct krc_leader_plan *plan = member->leader_plan;
    size_t topics = plan != NULL ? (size_t)plan->topic_count : member->topic_count;
    int64_t count = 0;
    for (size_t i = 0; i < topics; i++) {
        const struct krc_topic *topic =
            krc_topic_find(member->metadata,
                           plan != NULL ? plan->topics[i].name : krc_bytes_of(member->topics[i]));
        if (topic != NULL && topic->error_code == 0)
            count += krc_topic_live_partitions(topic);
    }
    return count;
}

static int64_t count_assigned(const struct krc_membership *member, struct krc_bytes bytes)
{
    struct krc_assignment assignment;
    struct krc_arena arena = {0};
    int64_t count = 0;
    bool is_valid = krc_assignment_read(bytes, &assignment, &arena, NULL) == KRC_OK;
    for (int32_t i = 0; is_valid && i < assignment.topic_count; i++)
        if (member->leader_plan != NULL ||
            krc_member_is_subscribed(member, assignment.topics[i].topic))
            count += assignment.topics[i].partition_count;
    krc_arena_free(&arena);
    return count;
}

/* Handles the DescribeGroups response.  A group that is not stable has no assignments, and is
 * rebalancing already. */
static enum krc_response_action described(struct krc_request *request,
                                          const struct krc_response *answer, int16_t *code)
{
    struct krc_membership *member = request->arg;
    const struct krc_describe_groups_response *response = answer->response;
    if (response->group_count != 1)
        return KRC_RESPONSE_RETRY;
    const struct krc_described_group *group = response->groups;
    int64_t assigned = 0;
    for (int32_t i = 0; i < group->member_count; i++)
        assigned += count_assigned(member, group->members[i].assignment);
    *code = group->error_code;
    member->unassigned.is_found |= *code == 0 && assigned < member->unassigned.partitions &&
                                   krc_bytes_compare(group->state, krc_bytes_of("Stable")) == 0;
    return krc_request_action(request, *code);
}

static void ask(struct krc_membership *member)
{
    struct krc_unassigned *u = &member->unassigned;
    krc_request_drop(&u->request);
    u->group = krc_bytes_of(member->settings.group);
    u->body = (struct krc_describe_groups_request){.groups = &u->group, .group_count = 1};
    u->request = (struct krc_request){.coordinator = member->coordinator,
                                      .node_id = -1,
                                      .purpose = KRC_FOR_REQUESTS,
                                      .api = &krc_describe_groups_api,
                                      .body = &u->body,
                                      .take = described,
                                      .arg = member};
    krc_request_begin(member->requests, &u->request);
}

void krc_member_expect_unassigned(struct krc_membership *member, bool may_have_returned)
{
    krc_request_drop(&member->unassigned.request);
    member->unassigned = (struct krc_unassigned){.is_possible = may_have_returned};
}

bool krc_member_rejects_topic(struct krc_membership *member, struct krc_bytes topic)
{
    bool rejects = member->unassigned.is_possible && !krc_member_is_subscribed(member, topic);
    member->unassigned.is_found |= rejects;
    return rejects;
}

bool krc_member_finds_unassigned(struct krc_membership *member)
{
    struct krc_unassigned *u = &member->unassigned;
    if (!u->is_possible || u->generation == member->metadata->generation)
        return u->is_found;
    int64_t before = u->partitions;
    u->generation = member->metadata->generation;
    u->partitions = count_subscribed(member);
    if (u->partitions > before)
        ask(member);
    return u->is_found;
}

bool krc_member_checks_unassigned(const struct krc_membership *member)
{
    const struct krc_unassigned *u = &member->unassigned;
    return u->is_found || krc_request_is_pending(&u->request);
}
