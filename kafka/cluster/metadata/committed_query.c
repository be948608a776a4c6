/*
 * Builds OffsetFetch requests, and reports offsets that are pending in a transaction.
 */
#include "kafka/cluster/metadata/committed_query.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- The response --------------------------------------------------------------------------- */

/* Copies the commit's metadata if the query asks for it.  Returns false if out of memory. */
static bool take_metadata(struct krc_partition_query *q, struct krc_bytes text)
{
    if (q->metadata == NULL)
        return true;
    free(*q->metadata);
    *q->metadata = text.data == NULL ? NULL : calloc(1, text.len + 1);
    q->metadata_len = *q->metadata == NULL ? 0 : text.len;
    if (*q->metadata != NULL)
        memcpy(*q->metadata, text.data, text.len);
    return *q->metadata != NULL || text.data == NULL;
}

static void take_offset(struct krc_query_batch *batch, struct krc_partition_query *q,
                        const struct krc_offset_fetch_partition *p, int16_t version)
{
    if (p->error_code != 0 && krc_kafka_error_retriable(p->error_code)) {
        krc_metadata_refresh(batch->queries->metadata);
        krc_query_retry(batch->queries, q, p->error_code);
        return;
    }
    if (p->error_code != 0) {
        krc_query_fail(q, KRC_E_REFUSED, p->error_code);
        return;
    }
    if (!take_metadata(q, p->metadata)) {
        krc_query_retry(batch->queries, q, 0);
        return;
    }
    q->offset = p->committed_offset;
    q->found_epoch = p->committed_leader_epoch;
    q->topic_id = version >= 10 ? q->topic->id : (struct krc_uuid){{0}};
    krc_query_done(q);
}

static void take_topic(struct krc_query_batch *batch, const struct krc_offset_fetch_topic *from,
                       int16_t version)
{
    const struct krc_metadata *metadata = batch->queries->metadata;
    struct krc_topic *topic = version >= 10 ? krc_topic_find_id(metadata, &from->id)
                                            : krc_topic_find(metadata, from->name);
    for (int32_t i = 0; i < from->partition_count; i++) {
        struct krc_partition_query *q =
            krc_query_batch_find(batch, topic, from->partitions[i].index);
        if (q != NULL)
            take_offset(batch, q, &from->partitions[i], version);
    }
}

/* Describes committed offsets that are pending in a transaction. */
static void describe_pending(const struct krc_queries *queries, char *text, size_t size)
{
    const struct krc_partition_query *first = NULL;
    char others[40] = "";
    int count = 0;
    for (const struct krc_partition_query *q = queries->open; q != NULL; q = q->next)
        if (q->type == KRC_QUERY_COMMITTED && q->last_error == KRC_KAFKA_UNSTABLE_OFFSET_COMMIT) {
            first = q;
            count++;
        }
    if (count > 1)
        snprintf(others, sizeof others, " and %d more partitions", count - 1);
    text[0] = '\0';
    if (first != NULL)
        snprintf(text, size,
                 "the committed offset of %s-%d%s is pending in an open transaction (see krc txns)",
                 first->topic->name, (int)first->partition, others);
}

/* Reports that we are waiting for a transaction with pending offsets. */
static void note_pending(struct krc_queries *queries)
{
    char text[440];
    describe_pending(queries, queries->pending, sizeof queries->pending);
    bool is_any = queries->pending[0] != '\0';
    if (!is_any)
        queries->stall.note_ms = 0;
    if (!is_any || !krc_stall_is_due(&queries->stall, queries->link->now_ms))
        return;
    snprintf(text, sizeof text, "%s; waiting for the transaction to end", queries->pending);
    krc_note(queries->link, KRC_KIND_STALLED, "", text);
}

/* Handles a lost response or a top-level error code. */
static void take_error(struct krc_query_batch *batch, const char *why, int16_t error_code)
{
    if (why != NULL || krc_coordinator_moved(error_code))
        krc_coordinator_lost(batch->coordinator,
                             why != NULL ? why : krc_kafka_error_name(error_code));
    else if (!krc_kafka_error_retriable(error_code))
        while (batch->list != NULL)
            krc_query_fail(batch->list, KRC_E_REFUSED, error_code);
    for (struct krc_partition_query *q = batch->list; q != NULL; q = q->next)
        q->last_error = error_code;
}

static void take(struct krc_query_batch *batch, const struct krc_response *answer)
{
    const struct krc_offset_fetch_response *r = answer->response;
    if (answer->rc < 0) {
        take_error(batch, answer->why, 0);
    } else if (r->error_code != 0) {
        take_error(batch, NULL, r->error_code);
    } else {
        krc_coordinator_heard(batch->coordinator);
        for (int32_t t = 0; t < r->topic_count; t++)
            take_topic(batch, &r->topics[t], answer->version);
    }
    note_pending(batch->queries);
}

/* ---- The request ---------------------------------------------------------------------------- */

/* Builds the request with one entry for each query, so a topic may be repeated. */
static const void *put(const struct krc_query_batch *batch)
{
    struct krc_link *link = batch->queries->link;
    struct krc_offset_fetch_request *request = krc_arena_take(&link->arena, sizeof *request);
    struct krc_offset_fetch_request_topic *topics =
        krc_arena_take(&link->arena, batch->count * sizeof *topics);
    if (request == NULL || topics == NULL)
        return NULL;
    *request = (struct krc_offset_fetch_request){
        .group = krc_bytes_of(link->settings.group), .require_stable = true, .topics = topics};
    for (struct krc_partition_query *q = batch->list; q != NULL; q = q->next)
        topics[request->topic_count++] =
            (struct krc_offset_fetch_request_topic){.name = krc_bytes_of(q->topic->name),
                                                    .id = q->topic->id,
                                                    .partitions = &q->partition,
                                                    .partition_count = 1};
    return request;
}

/* Returns whether a request may name the query's topic by its id.  The id of a deleted topic would
 * be rejected for ever.  By name, the coordinator responds that there is no offset.  Its error alone
 * proves no deletion, because it may not know a new topic yet. */
static bool has_usable_id(const struct krc_partition_query *q)
{
    bool is_deleted = q->last_error == KRC_KAFKA_UNKNOWN_TOPIC_ID && krc_topic_is_gone(q->topic);
    return !is_deleted && !krc_uuid_is_zero(&q->topic->id);
}

/* Chooses the OffsetFetch version.  Topics need an id from version 10 on; require_stable needs
 * version 7. */
static int16_t version_for(const struct krc_query_batch *batch, const struct krc_conn *conn)
{
    int16_t version = krc_conn_version(conn, &krc_offset_fetch_api);
    for (const struct krc_partition_query *q = batch->list; q != NULL; q = q->next) {
        if (version >= 10 && !has_usable_id(q))
            version = 9;
        if (version < 7 && q->stable)
            version = -1;
    }
    return version;
}

const struct krc_query_kind krc_committed_kind = {.api = &krc_offset_fetch_api,
                                                  .version = version_for,
                                                  .put = put,
                                                  .takes_failures = true,
                                                  .take = take};
