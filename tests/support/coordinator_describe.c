/* The coordinator's answers about groups.  All names are those of its one group. */
#include <check.h>
#include <string.h>

#include "tests/support/coordinator.h"
#include "protocol/apis.h"

/* The partitions of a topic in a set. */
static struct krc_consumer_group_topic topic_of(const struct world_topic *topic, group_parts set)
{
    struct krc_consumer_group_topic to = {
        .id = topic->id,
        .name = build_text(topic->name),
        .partitions = group_take_memory(WORLD_PARTITIONS, sizeof *to.partitions)};
    for (int32_t i = 0; i < topic->count; i++)
        if (set >> group_bit(topic, i) & 1)
            to.partitions[to.partition_count++] = i;
    return to;
}

static struct krc_consumer_group_member consumer_member(const struct group_member *from)
{
    struct krc_consumer_group_member to = {.member_id = build_text(from->id),
                                           .member_epoch = from->epoch,
                                           .client_id = build_text(group_name(from)),
                                           .client_host = build_text("/127.0.0.1"),
                                           .member_type = -1};
    to.assignment.topics = group_take_memory(WORLD_TOPICS, sizeof *to.assignment.topics);
    to.target.topics = group_take_memory(WORLD_TOPICS, sizeof *to.target.topics);
    for (int t = 0; t < world.topic_count; t++) {
        to.assignment.topics[to.assignment.topic_count++] = topic_of(&world.topics[t], from->has);
        to.target.topics[to.target.topic_count++] = topic_of(&world.topics[t], from->target);
    }
    return to;
}

void group_tell_consumer(struct broker_request *r,
                         struct krc_consumer_group_describe_response *response)
{
    const struct krc_consumer_group_describe_request *request = r->frame.body;
    struct krc_consumer_group *to = group_take_memory(1, sizeof *to);
    *to = (struct krc_consumer_group){
        .error_code = r->error_code, .group = request->groups[0], .state = build_text("")};
    response->groups = to;
    response->group_count = 1;
    if (to->error_code == 0 && group.is_classic)
        to->error_code = KRC_KAFKA_GROUP_ID_NOT_FOUND;
    if (to->error_code != 0)
        return;
    to->members = group_take_memory(GROUP_MEMBERS, sizeof *to->members);
    for (int i = 0; i < GROUP_MEMBERS; i++)
        if (group.members[i].is_there)
            to->members[to->member_count++] = consumer_member(&group.members[i]);
    to->group_epoch = to->assignment_epoch = group.epoch;
    to->assignor = build_text("uniform");
    to->state = build_text(to->member_count == 0 ? "Empty" : "Stable");
}

/* Kafka finds a group's partition by Java's hash of its name. */
static struct world_partition *offsets_partition_of(struct krc_bytes name)
{
    struct world_topic *topic = world_find(build_text("__consumer_offsets"));
    uint32_t hash = 0;
    for (size_t i = 0; i < name.len; i++)
        hash = 31 * hash + name.data[i];
    return &topic->partitions[(hash > INT32_MAX ? -hash : hash) % (uint32_t)topic->count];
}

/* krc names several groups only to find out who serves their partitions. */
static void tell_coordinated(struct broker_request *r,
                             struct krc_describe_groups_response *response)
{
    const struct krc_describe_groups_request *request = r->frame.body;
    response->group_count = request->group_count;
    response->groups = group_take_memory((size_t)request->group_count, sizeof *response->groups);
    for (int32_t i = 0; i < request->group_count; i++) {
        struct world_partition *p = offsets_partition_of(request->groups[i]);
        response->groups[i] =
            (struct krc_described_group){.group = request->groups[i], .state = build_text("Dead")};
        if (world.denies_probes)
            response->groups[i].error_code = KRC_KAFKA_GROUP_AUTHORIZATION_FAILED;
        else if (p->leader != r->node || p->unloaded-- > 0)
            response->groups[i].error_code = KRC_KAFKA_NOT_COORDINATOR;
    }
}

void group_tell_classic(struct broker_request *r, struct krc_describe_groups_response *response)
{
    const struct krc_describe_groups_request *request = r->frame.body;
    if (request->group_count > 1) {
        tell_coordinated(r, response);
        return;
    }
    struct krc_described_group *to = group_take_memory(1, sizeof *to);
    *to = (struct krc_described_group){.error_code = r->error_code,
                                       .group = request->groups[0],
                                       .state = build_text("Dead"),
                                       .protocol_type = build_text("consumer")};
    response->groups = to;
    response->group_count = 1;
    if (to->error_code != 0 || !group.is_classic)
        return;
    to->members = group_take_memory(GROUP_MEMBERS, sizeof *to->members);
    to->protocol_name = build_text("range");
    for (int i = 0; i < GROUP_MEMBERS; i++) {
        const struct group_member *from = &group.members[i];
        if (from->is_there)
            to->members[to->member_count++] = (struct krc_described_member){
                .member_id = build_text(from->id),
                .client_id = build_text(group_name(from)),
                .client_host = build_text("/127.0.0.1"),
                .metadata = {from->protocols[0].metadata.data, from->protocols[0].metadata.len},
                .assignment = {from->assignment.data, from->assignment.len}};
    }
    to->state = build_text(to->member_count == 0 ? "Empty" : "Stable");
}

void group_tell_names(struct broker_request *r, struct krc_list_groups_response *response)
{
    response->error_code = world_fault(KRC_API_LIST_GROUPS, -1);
    if (response->error_code != 0 || r->node != world.coordinator)
        return;
    if (world_find(build_text("__consumer_offsets")) != NULL &&
        offsets_partition_of(build_text("g"))->unloaded > 0)
        return;
    response->groups = group_take_memory(1, sizeof *response->groups);
    response->groups[0] = (struct krc_listed_group){.group = build_text("g"),
                                                    .protocol_type = build_text("consumer")};
    response->group_count = 1;
}

/* ---- Deleting ------------------------------------------------------------------------------- */

static bool has_members(void)
{
    for (int i = 0; i < GROUP_MEMBERS; i++)
        if (group.members[i].is_there)
            return true;
    return false;
}

void group_delete(struct broker_request *r, struct krc_delete_groups_response *response)
{
    const struct krc_delete_groups_request *request = r->frame.body;
    response->groups = group_take_memory(1, sizeof *response->groups);
    response->group_count = 1;
    response->groups[0] = (struct krc_deleted_group){
        .group = request->groups[0],
        .error_code =
            r->error_code == 0 && has_members() ? KRC_KAFKA_NON_EMPTY_GROUP : r->error_code};
    for (int t = 0; response->groups[0].error_code == 0 && t < world.topic_count; t++)
        for (int32_t i = 0; i < world.topics[t].count; i++)
            world.topics[t].partitions[i].committed = -1;
}

static struct krc_offset_delete_partition delete_offset(struct world_topic *topic, int32_t index)
{
    struct krc_offset_delete_partition answer = {
        .index = index, .error_code = world_fault(KRC_API_OFFSET_DELETE, index)};
    if (answer.error_code == 0)
        topic->partitions[index].committed = -1;
    return answer;
}

void group_delete_offsets(struct broker_request *r, struct krc_offset_delete_response *response)
{
    const struct krc_offset_delete_request *request = r->frame.body;
    response->error_code = r->error_code;
    if (r->error_code != 0)
        return;
    response->topics = group_take_memory((size_t)request->topic_count, sizeof *response->topics);
    for (int32_t t = 0; t < request->topic_count; t++) {
        const struct krc_offset_delete_request_topic *from = &request->topics[t];
        struct krc_offset_delete_topic *to = &response->topics[response->topic_count++];
        to->name = from->name;
        to->partitions = group_take_memory((size_t)from->partition_count, sizeof *to->partitions);
        for (int32_t i = 0; i < from->partition_count; i++)
            to->partitions[to->partition_count++] =
                delete_offset(world_find(from->name), from->partitions[i]);
    }
}
