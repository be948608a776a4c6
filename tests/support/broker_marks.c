/*
 * The group krc-restore.  All other names mean the one group of coordinator.h.
 */
#include "tests/support/broker_produce.h"
#include "tests/support/coordinator.h"
#include "protocol/apis.h"

static void fetch_marks(struct krc_offset_fetch_response *response)
{
    response->error_code = world.denies_probes ? KRC_KAFKA_GROUP_AUTHORIZATION_FAILED : 0;
    response->topics = group_take_memory(WORLD_TOPICS, sizeof *response->topics);
    for (const struct world_topic *t = world.topics; t < world.topics + world.topic_count; t++) {
        struct krc_offset_fetch_topic *to = &response->topics[response->topic_count++];
        *to = (struct krc_offset_fetch_topic){
            build_text(t->name), t->id, group_take_memory(WORLD_PARTITIONS, sizeof *to->partitions),
            t->count};
        for (int32_t i = 0; i < t->count; i++)
            to->partitions[i] = (struct krc_offset_fetch_partition){
                i, -1, -1, .metadata = build_text(t->partitions[i].restore_mark)};
    }
}

static void commit_marks(const struct krc_offset_commit_request *request)
{
    for (int32_t t = 0; t < request->topic_count; t++) {
        const struct krc_offset_commit_request_partition *from = request->topics[t].partitions;
        struct world_topic *topic = world_find(request->topics[t].name);
        if (topic != NULL)
            group_copy(topic->partitions[from->index].restore_mark,
                       sizeof topic->partitions->restore_mark, from->metadata);
    }
}

static void delete_marks(struct krc_delete_groups_response *response)
{
    response->groups = group_take_memory(response->group_count = 1, sizeof *response->groups);
    for (int i = 0; i < WORLD_TOPICS * WORLD_PARTITIONS; i++)
        world.topics[i / WORLD_PARTITIONS].partitions[i % WORLD_PARTITIONS].restore_mark[0] = '\0';
}

bool broker_answer_marks(const struct broker_request *r, void *response)
{
    static const char name[] = "krc-restore";
    const struct krc_offset_fetch_request *fetch = r->frame.body;
    const struct krc_offset_commit_request *commit = r->frame.body;
    const struct krc_delete_groups_request *deletion = r->frame.body;
    if (r->frame.api == KRC_API_OFFSET_FETCH && krc_bytes_are(fetch->group, name))
        fetch_marks(response);
    else if (r->frame.api == KRC_API_OFFSET_COMMIT && krc_bytes_are(commit->group, name))
        commit_marks(commit);
    else if (r->frame.api == KRC_API_DELETE_GROUPS && deletion->group_count == 1 &&
             krc_bytes_are(*deletion->groups, name))
        delete_marks(response);
    else
        return false;
    return true;
}
