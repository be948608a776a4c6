/*
 * Pages through DescribeTopicPartitions.
 */
#include "kafka/cluster/metadata/eligible.h"

#include <stdio.h>
#include <string.h>

#include "base/names.h"

enum { AT_A_TIME = 2000 };

static void keep(struct krc_topic *topic, const struct krc_described_partition *from)
{
    struct krc_partition_info *p = krc_partition_info(topic, from->index);
    const struct krc_replica_lists lists = {
        .ids[KRC_ELIGIBLE] = from->eligible,
        .counts = {KRC_LIST_KEPT, KRC_LIST_KEPT, KRC_LIST_KEPT, from->eligible_count}};
    if (p != NULL && from->eligible_count >= 0)
        krc_replicas_set(&topic->replicas, &p->replicas, &lists);
}

/* Returns whether the cursor advances.  Otherwise we would request the same page forever. */
static bool leads_on(const struct krc_eligible_leaders *d, const struct krc_topic_cursor *next)
{
    int order = krc_bytes_compare(next->topic, krc_bytes_of(d->topic));
    return order > 0 || (order == 0 && next->partition > d->partition);
}

static enum krc_response_action described(struct krc_request *request,
                                          const struct krc_response *answer, int16_t *code)
{
    struct krc_eligible_leaders *d = request->arg;
    const struct krc_describe_topic_partitions_response *r = answer->response;
    *code = 0;
    d->is_over =
        r->next.topic.data == NULL || !krc_is_topic_name(r->next.topic.data, r->next.topic.len);
    if (!d->is_over && !leads_on(d, &r->next))
        return KRC_RESPONSE_RETRY;
    for (int32_t t = 0; t < r->topic_count; t++) {
        struct krc_topic *topic =
            r->topics[t].name.data == NULL ? NULL : krc_topic_find(d->metadata, r->topics[t].name);
        for (int32_t i = 0; topic != NULL && i < r->topics[t].partition_count; i++)
            keep(topic, &r->topics[t].partitions[i]);
    }
    if (!d->is_over)
        snprintf(d->topic, sizeof d->topic, "%.*s", (int)r->next.topic.len,
                 (const char *)r->next.topic.data);
    d->partition = r->next.partition;
    request->rc = KRC_OK;
    return KRC_RESPONSE_FINAL;
}

int krc_eligible_leaders_put(struct krc_eligible_leaders *d, krc_error *error)
{
    const struct krc_metadata *metadata = d->metadata;
    struct krc_describe_topic_partitions_request *body = &d->body;
    size_t size = (metadata->count + 1) * sizeof *body->topics;
    krc_arena_reset(&d->arena);
    *body = (struct krc_describe_topic_partitions_request){
        .response_partition_limit = AT_A_TIME, .topics = krc_arena_take(&d->arena, size)};
    if (body->topics == NULL)
        return krc_fail_nomem(error, size);
    for (size_t i = 0; i < metadata->count; i++)
        if (metadata->list[i]->is_known && strcmp(metadata->list[i]->name, d->topic) >= 0)
            body->topics[body->topic_count++] = krc_bytes_of(metadata->list[i]->name);
    if (d->topic[0] != '\0')
        body->cursor =
            (struct krc_topic_cursor){.topic = krc_bytes_of(d->topic), .partition = d->partition};
    d->request = (struct krc_request){.node_id = -1,
                                      .purpose = KRC_FOR_REQUESTS,
                                      .api = &krc_describe_topic_partitions_api,
                                      .body = body,
                                      .take = described,
                                      .arg = d};
    return KRC_OK;
}

void krc_eligible_leaders_end(struct krc_eligible_leaders *d)
{
    krc_request_drop(&d->request);
    krc_arena_free(&d->arena);
}
