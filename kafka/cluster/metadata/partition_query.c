/*
 * Queries for offsets by time, ends of leader epochs, and whether a topic is compacted.
 */
#include "kafka/cluster/metadata/partition_query.h"

#include <string.h>

#include "kafka/cluster/metadata/error_action.h"
#include "kafka/cluster/metadata/metadata.h"

static struct krc_bytes name_of(const struct krc_partition_query *q)
{
    return krc_bytes_of(q->topic->name);
}

static int32_t leader_epoch(const struct krc_partition_query *q)
{
    return krc_partition_info(q->topic, q->partition)->leader_epoch;
}

static void act_on_error(struct krc_queries *queries, struct krc_partition_query *q,
                         enum krc_error_action action, int16_t error_code)
{
    switch (action) {
    case KRC_DO_TAKE:
        krc_query_done(q);
        return;
    case KRC_DO_NONE:
        q->offset = -1;
        q->found_epoch = -1;
        krc_query_done(q);
        return;
    case KRC_DO_STOP:
        krc_query_fail(q, KRC_E_REFUSED, error_code);
        return;
    default:
        if (action != KRC_DO_RETRY)
            krc_metadata_refresh(queries->metadata);
        krc_query_retry(queries, q, error_code);
    }
}

/* Returns whether the response lacks an offset that must exist.  A log always has a start and an
 * end; only a timestamp lookup may find no offset. */
static bool is_no_answer(const struct krc_partition_query *q, int64_t offset,
                         enum krc_error_action action)
{
    bool is_end = q->timestamp == KRC_TIMESTAMP_LATEST || q->timestamp == KRC_TIMESTAMP_EARLIEST;
    return q->type == KRC_QUERY_OFFSET && is_end &&
           (action == KRC_DO_NONE || (action == KRC_DO_TAKE && offset < 0));
}

/* Returns whether the leader is behind the reader.  If so, either the log has lost records, or the
 * broker does not know yet that it was replaced. */
static bool is_behind(const struct krc_partition_query *q, int64_t offset)
{
    if (q->type == KRC_QUERY_EPOCH_END)
        return leader_epoch(q) >= 0 && leader_epoch(q) < q->epoch;
    return offset >= 0 && offset < q->position;
}

static void take_answer(struct krc_query_batch *batch, struct krc_topic *topic, int32_t partition,
                        int64_t offset, int32_t epoch, int64_t timestamp,
                        enum krc_error_action action, int16_t error_code)
{
    struct krc_partition_query *q = krc_query_batch_find(batch, topic, partition);
    if (q == NULL)
        return;
    q->is_doubted = error_code == 0 && is_behind(q, offset) &&
                    !krc_metadata_confirms(batch->queries->metadata, topic, partition, q->asked_ms);
    if (q->is_doubted || is_no_answer(q, offset, action)) {
        krc_query_retry(batch->queries, q, error_code);
        return;
    }
    q->offset = offset;
    q->found_epoch = epoch;
    q->found_timestamp = timestamp;
    act_on_error(batch->queries, q, action, error_code);
}

/* ---- ListOffsets ---------------------------------------------------------------------------- */

static const void *put_offsets(const struct krc_query_batch *batch)
{
    struct krc_link *link = batch->queries->link;
    size_t count = batch->count;
    struct krc_list_offsets_request *request = krc_arena_take(&link->arena, sizeof *request);
    struct krc_list_offsets_request_topic *topic =
        krc_arena_take(&link->arena, count * sizeof *topic);
    struct krc_list_offsets_request_partition *p = krc_arena_take(&link->arena, count * sizeof *p);
    if (request == NULL || topic == NULL || p == NULL)
        return NULL;
    *request =
        (struct krc_list_offsets_request){.isolation_level = batch->list->read_committed,
                                          .timeout_ms = (int32_t)link->settings.request_timeout_ms,
                                          .topics = topic};
    const struct krc_topic *last = NULL;
    for (const struct krc_partition_query *q = batch->list; q != NULL;
         last = q->topic, q = q->next) {
        if (q->topic != last)
            topic[request->topic_count++] =
                (struct krc_list_offsets_request_topic){.name = name_of(q), .partitions = p};
        topic[request->topic_count - 1].partition_count++;
        *p++ = (struct krc_list_offsets_request_partition){.index = q->partition,
                                                           .current_leader_epoch = leader_epoch(q),
                                                           .timestamp = q->timestamp};
    }
    return request;
}

static void take_offsets(struct krc_query_batch *batch, const struct krc_response *answer)
{
    const struct krc_list_offsets_response *r = answer->response;
    for (int32_t t = 0; t < r->topic_count; t++) {
        struct krc_topic *topic = krc_topic_find(batch->queries->metadata, r->topics[t].name);
        const struct krc_list_offsets_partition *p = r->topics[t].partitions;
        for (int32_t i = 0; i < r->topics[t].partition_count; i++, p++)
            take_answer(batch, topic, p->index, p->offset, p->leader_epoch, p->timestamp,
                        krc_list_offsets_error_action(p->error_code), p->error_code);
    }
}

static int16_t lowest_version(const struct krc_partition_query *q)
{
    return q->timestamp == KRC_TIMESTAMP_MAX              ? 7
           : q->timestamp == KRC_TIMESTAMP_EARLIEST_LOCAL ? 8
           : q->timestamp == KRC_TIMESTAMP_LATEST_TIERED  ? 9
                                                          : 0;
}

const struct krc_query_kind krc_list_offsets_kind = {.api = &krc_list_offsets_api,
                                                     .lowest = lowest_version,
                                                     .put = put_offsets,
                                                     .take = take_offsets};

/* ---- OffsetForLeaderEpoch ------------------------------------------------------------------- */

static const void *put_epochs(const struct krc_query_batch *batch)
{
    struct krc_arena *arena = &batch->queries->link->arena;
    size_t count = batch->count;
    struct krc_offset_for_leader_epoch_request *request = krc_arena_take(arena, sizeof *request);
    struct krc_epoch_request_topic *topic = krc_arena_take(arena, count * sizeof *topic);
    struct krc_epoch_request_partition *p = krc_arena_take(arena, count * sizeof *p);
    if (request == NULL || topic == NULL || p == NULL)
        return NULL;
    *request = (struct krc_offset_for_leader_epoch_request){.topics = topic};
    const struct krc_topic *last = NULL;
    for (const struct krc_partition_query *q = batch->list; q != NULL;
         last = q->topic, q = q->next) {
        if (q->topic != last)
            topic[request->topic_count++] =
                (struct krc_epoch_request_topic){.name = name_of(q), .partitions = p};
        topic[request->topic_count - 1].partition_count++;
        *p++ = (struct krc_epoch_request_partition){.index = q->partition,
                                                    .current_leader_epoch = leader_epoch(q),
                                                    .leader_epoch = q->epoch};
    }
    return request;
}

static void take_epochs(struct krc_query_batch *batch, const struct krc_response *answer)
{
    const struct krc_offset_for_leader_epoch_response *r = answer->response;
    for (int32_t t = 0; t < r->topic_count; t++) {
        struct krc_topic *topic = krc_topic_find(batch->queries->metadata, r->topics[t].name);
        const struct krc_epoch_partition *p = r->topics[t].partitions;
        for (int32_t i = 0; i < r->topics[t].partition_count; i++, p++)
            take_answer(batch, topic, p->index, p->end_offset, p->leader_epoch, -1,
                        krc_epoch_error_action(p->error_code), p->error_code);
    }
}

const struct krc_query_kind krc_epoch_end_kind = {
    .api = &krc_offset_for_leader_epoch_api, .put = put_epochs, .take = take_epochs};

/* ---- DescribeConfigs ------------------------------------------------------------------------ */

static const void *put_cleanups(const struct krc_query_batch *batch)
{
    static struct krc_bytes key = {(const uint8_t *)"cleanup.policy", 14};
    struct krc_arena *arena = &batch->queries->link->arena;
    struct krc_describe_configs_request *request = krc_arena_take(arena, sizeof *request);
    struct krc_describe_configs_resource *list = krc_arena_take(arena, batch->count * sizeof *list);
    if (request == NULL || list == NULL)
        return NULL;
    *request = (struct krc_describe_configs_request){.resources = list};
    const struct krc_topic *last = NULL;
    for (const struct krc_partition_query *q = batch->list; q != NULL; last = q->topic, q = q->next)
        if (q->topic != last)
            list[request->resource_count++] = (struct krc_describe_configs_resource){
                .type = KRC_RESOURCE_TOPIC, .name = name_of(q), .keys = &key, .key_count = 1};
    return request;
}

static enum krc_cleanup cleanup_of(const struct krc_config_result *result)
{
    static const char compact[] = "compact";
    if (result->error_code != 0)
        return KRC_CLEANUP_REFUSED;
    for (int32_t i = 0; i < result->entry_count; i++) {
        const struct krc_config_entry *e = &result->entries[i];
        if (krc_bytes_are(e->name, "cleanup.policy"))
            return e->value.data != NULL &&
                           memmem(e->value.data, e->value.len, compact, sizeof compact - 1) != NULL
                       ? KRC_CLEANUP_COMPACT
                       : KRC_CLEANUP_DELETE;
    }
    return KRC_CLEANUP_REFUSED;
}

/* Finishes the queries that have waited for this response, so that they are not denied, too. */
static void share_refusal(struct krc_queries *queries, const struct krc_topic *topic)
{
    for (struct krc_partition_query *q = queries->open, *next; q != NULL; q = next) {
        next = q->next;
        if (q->type == KRC_QUERY_CLEANUP && q->topic == topic)
            krc_query_done(q);
    }
}

/* Handles the DescribeConfigs response.  The response is for the whole topic, whichever partition
 * asked. */
static void take_cleanups(struct krc_query_batch *batch, const struct krc_response *answer)
{
    const struct krc_describe_configs_response *r = answer->response;
    for (int32_t i = 0; i < r->result_count; i++) {
        struct krc_topic *topic = krc_topic_find(batch->queries->metadata, r->results[i].name);
        struct krc_partition_query *q = batch->list, *next;
        bool is_final = !krc_kafka_error_retriable(r->results[i].error_code);
        if (topic == NULL)
            continue;
        if (is_final) {
            topic->cleanup = cleanup_of(&r->results[i]);
            topic->cleanup_ms = batch->queries->link->now_ms;
        }
        if (is_final && topic->cleanup == KRC_CLEANUP_REFUSED)
            share_refusal(batch->queries, topic);
        for (; q != NULL; q = next) {
            next = q->next;
            if (q->topic == topic && is_final)
                krc_query_done(q);
            else if (q->topic == topic)
                krc_query_retry(batch->queries, q, r->results[i].error_code);
        }
    }
}

const struct krc_query_kind krc_cleanup_kind = {
    .api = &krc_describe_configs_api, .put = put_cleanups, .take = take_cleanups};
