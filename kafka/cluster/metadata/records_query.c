/*
 * Queries a partition's records with a Fetch outside any fetch session.  Its response is examined
 * at once and not kept, so memory does not grow with the number of partitions.
 */
#include "kafka/cluster/metadata/records_query.h"

#include "base/bytes.h"
#include "kafka/cluster/metadata/error_action.h"
#include "kafka/cluster/metadata/metadata.h"

enum {
    LAST_VERSION_BY_NAME = 12,
    /* The first Fetch asks for at most this much of a partition, because its first batch is usually
     * enough. */
    FIRST_LOOK_BYTES = 64 << 10,
    FIRST_LOOKS_BYTES = 1 << 20, /* the limit of the first Fetch for all partitions together */
    FIRST_LOOK_MIN = 1 << 10, /* the smallest limit of a partition; any transaction marker fits */
    FETCH_OF_KAFKA_2 = 8,
    RECORDS_RESPONSE_MAX = 8 << 20,
    RECORDS_WAIT_MS = 500, /* gives the broker time to read from remote storage */
    RECORDS_SILENCE_MS =
        3000, /* after empty responses for this long, the caller must find out why */
};

static int32_t records_response_limit(const struct krc_link *link)
{
    int64_t memory =
        krc_least(link->settings.buffered_max_bytes, link->settings.receive_max_bytes / 2);
    return (int32_t)krc_least(memory, RECORDS_RESPONSE_MAX);
}

static int16_t records_version(const struct krc_query_batch *batch, const struct krc_conn *conn)
{
    if (conn->versions[KRC_API_FETCH].lowest > LAST_VERSION_BY_NAME)
        return -1;
    return (int16_t)krc_least(krc_conn_version(conn, batch->kind->api), LAST_VERSION_BY_NAME);
}

static int32_t bytes_wanted(const struct krc_records_examiner *examiner,
                            const struct krc_query_batch *batch)
{
    int32_t limit = batch->queries->link->settings.partition_max_bytes;
    int64_t share = krc_least(FIRST_LOOKS_BYTES / (int64_t)batch->count, FIRST_LOOK_BYTES);
    if (examiner->needs_no_records)
        return 0;
    if (krc_query_reads_remote(batch->list)) /* the broker charges each read its whole limit */
        return (int32_t)krc_least(limit, records_response_limit(batch->queries->link) /
                                             (int64_t)batch->count);
    return examiner->needs_more ? limit
                                : (int32_t)krc_greatest(krc_least(limit, share), FIRST_LOOK_MIN);
}

static struct krc_fetch_request_partition records_wanted(const struct krc_partition_query *q,
                                                         const struct krc_query_batch *batch)
{
    return (struct krc_fetch_request_partition){
        .index = q->partition,
        .current_leader_epoch = krc_partition_info(q->topic, q->partition)->leader_epoch,
        .fetch_offset = q->position,
        .last_fetched_epoch = -1,
        .log_start_offset = -1,
        .max_bytes = bytes_wanted(q->examiner, batch)};
}

static const void *put_records_query(const struct krc_query_batch *batch)
{
    struct krc_link *link = batch->queries->link;
    size_t count = batch->count;
    struct krc_fetch_request *request = krc_arena_take(&link->arena, sizeof *request);
    struct krc_fetch_request_topic *topic = krc_arena_take(&link->arena, count * sizeof *topic);
    struct krc_fetch_request_partition *p = krc_arena_take(&link->arena, count * sizeof *p);
    if (request == NULL || topic == NULL || p == NULL)
        return NULL;
    *request = (struct krc_fetch_request){
        .max_wait_ms = (int32_t)krc_least(RECORDS_WAIT_MS, link->settings.request_timeout_ms / 2),
        .min_bytes = 1,
        .max_bytes = records_response_limit(link),
        .isolation_level = batch->list->read_committed,
        .session_epoch = -1,
        .topics = topic,
        .rack = krc_bytes_of("")};
    const struct krc_topic *last = NULL;
    for (const struct krc_partition_query *q = batch->list; q != NULL;
         last = q->topic, q = q->next) {
        if (q->topic != last)
            topic[request->topic_count++] = (struct krc_fetch_request_topic){
                .name = krc_bytes_of(q->topic->name), .partitions = p};
        topic[request->topic_count - 1].partition_count++;
        *p++ = records_wanted(q, batch);
    }
    return request;
}

static void handle_records_error(struct krc_queries *queries, struct krc_partition_query *q,
                                 int16_t error_code)
{
    enum krc_error_action action = krc_fetch_error_action(error_code);
    if (action == KRC_DO_STOP || action == KRC_DO_RESET) {
        krc_query_fail(q, KRC_E_REFUSED, error_code);
        return;
    }
    if (action != KRC_DO_RETRY)
        krc_metadata_refresh(queries->metadata);
    krc_query_retry(queries, q, error_code);
}

/* Passes a partition's records to the examiner.  Only the first partition with records is sure to
 * get a batch.  If a later partition's batch does not fit, Kafka sends no part of it, and null for
 * the aborted transactions.  `used` is the size of the records of the preceding partitions. */
static void examine_records(struct krc_queries *queries, struct krc_partition_query *q,
                            const struct krc_fetch_partition *p, int64_t used,
                            const struct krc_response *answer)
{
    bool is_throttled = ((const struct krc_fetch_response *)answer->response)->throttle_time_ms > 0;
    struct krc_link *link = queries->link;
    bool had_room = used + FIRST_LOOK_BYTES <= records_response_limit(link);
    q->examiner->is_batch_large = !q->examiner->needs_more && !krc_query_reads_remote(q) &&
                                  had_room && used > 0 && p->records.len == 0 &&
                                  p->aborted_count < 0 && answer->version >= FETCH_OF_KAFKA_2 &&
                                  !answer->is_mock;
    bool has_advanced = q->examiner->examine(q, p);
    q->examiner->needs_more |= had_room;
    if (has_advanced || (used > 0 && p->records.len == 0))
        krc_query_done(q);
    else if (q->position < q->examiner->local_start || is_throttled || q->backoff.failures == 0 ||
             link->now_ms - q->asked_ms < RECORDS_SILENCE_MS)
        krc_query_retry(queries, q, 0);
    else
        krc_query_fail(q, KRC_E_INCOMPLETE, 0);
}

/* Returns whether the broker seems to have dropped or refused remote reads.  A request with more of them
 * than its queue holds always gets errors. */
static bool shows_remote_reads(const struct krc_query_batch *batch,
                               const struct krc_response *answer)
{
    const struct krc_fetch_response *r = answer->response;
    for (int32_t t = 0; t < r->topic_count; t++)
        for (int32_t i = 0; i < r->topics[t].partition_count; i++)
            if (r->topics[t].partitions[i].error_code == KRC_KAFKA_UNKNOWN_SERVER_ERROR)
                return true;
    return batch->count <= KRC_REMOTE_READERS + KRC_REMOTE_QUEUE &&
           answer->began_ms - answer->sent_at_ms >= KRC_REMOTE_LATE_MS;
}

static void take_records_query(struct krc_query_batch *batch, const struct krc_response *answer)
{
    const struct krc_fetch_response *r = answer->response;
    int64_t used = 0;
    if (answer->rc >= 0 && shows_remote_reads(batch, answer))
        for (const struct krc_partition_query *q = batch->list; q != NULL; q = q->next)
            q->examiner->seems_remote = true;
    while (answer->rc == KRC_E_TOO_LARGE && batch->list != NULL)
        krc_query_fail(batch->list, answer->rc, 0);
    for (int32_t t = 0; answer->rc >= 0 && t < r->topic_count; t++) {
        struct krc_topic *topic = krc_topic_find(batch->queries->metadata, r->topics[t].name);
        const struct krc_fetch_partition *p = r->topics[t].partitions;
        for (int32_t i = 0; i < r->topics[t].partition_count; i++, p++) {
            struct krc_partition_query *q = krc_query_batch_find(batch, topic, p->index);
            if (q != NULL && p->error_code != 0)
                handle_records_error(batch->queries, q, p->error_code);
            else if (q != NULL)
                examine_records(batch->queries, q, p, used, answer);
            used += (int64_t)p->records.len;
        }
    }
}

const struct krc_query_kind krc_records_kind = {.api = &krc_fetch_api,
                                                .version = records_version,
                                                .put = put_records_query,
                                                .take = take_records_query,
                                                .takes_failures = true};
