/*
 * Produces a restore's batches to the target cluster.
 *
 * A request may have one batch for each partition, and a broker handles a connection's requests one
 * by one.  So the queues of a leader share requests, and several are in flight.
 *
 * A connection carries one receive buffer of the broker in a round trip, so a distant leader gets several.
 * A queue changes its connection only while it has nothing in flight, which keeps its batches in order.
 */
#include "backup/restore/producer.h"

#include "admin/calls.h"
#include "base/check.h"
#include "base/list.h"
#include "batches/builder.h"
#include "protocol/apis.h"

enum {
    WINDOW = 5, /* a broker recognises the last five batches of a producer */
    QUEUED_BYTES_MAX = 4 << 20,
    FAR_BYTES_MAX = 12 << 20,
    EAGER_BYTES = 16 << 10,
    QUEUED_COUNT_MAX = 256,
};

struct krc_queued_batch {
    struct krc_queued_batch *next;
    int64_t source_offset, offset;
    int32_t count;
    size_t size;
    uint8_t bytes[];
};

/* A request in flight.  Its connection frees it. */
struct krc_produce_sent {
    struct krc_producer *producer; /* NULL: it was closed */
    struct krc_queue *queues[KRC_QUEUES_MAX];
    int count;
    struct krc_produce_sent *next, **back;
};

static void drop_first(struct krc_producer *p, struct krc_queue *queue)
{
    struct krc_queued_batch *batch = queue->first;
    queue->first = batch->next;
    p->queued_bytes -= batch->size;
    p->rate->queued_bytes -= batch->size;
    p->queued_count--;
    free(batch);
}

/* ---- Responses ------------------------------------------------------------------------------- */

static void retry_later(struct krc_producer *p, struct krc_queue *queue, int16_t code)
{
    struct krc_cluster *cluster = &p->txn->client->cluster;
    queue->state = KRC_QUEUE_DRAINING;
    p->retried_code = code;
    krc_backoff_fail(&cluster->link, &queue->backoff);
    krc_metadata_refresh(&cluster->metadata);
}

/* For a duplicate, brokers report the batch's highest timestamp as its append time, in any topic. */
static bool has_replaced_times(const struct krc_queue *queue, int64_t append_ms)
{
    struct krc_batch_header h;
    if (append_ms == -1)
        return false;
    return krc_batch_parse(queue->first->bytes, queue->first->size, &h, NULL) != 1 ||
           h.max_timestamp != append_ms;
}

static enum krc_producer_stop take_offset(struct krc_producer *p, struct krc_queue *queue,
                                          const struct krc_produce_partition *result)
{
    int64_t offset = result->base_offset;
    if (has_replaced_times(queue, result->log_append_time_ms) && !p->accepts_append_time) {
        krc_fail(&p->error, KRC_E_MISMATCH,
                 "topic %s replaces the timestamps (LogAppendTime); set its message.timestamp.type "
                 "to CreateTime",
                 p->topic->name);
        return KRC_PRODUCER_RETIMED;
    }
    if (offset != queue->first->offset) {
        krc_fail(&p->error, KRC_E_MISMATCH,
                 "%s-%d: a batch was appended at offset %lld instead of %lld: another producer is "
                 "writing to the partition, or a delayed request has arrived",
                 p->topic->name, (int)queue->partition, (long long)offset,
                 (long long)queue->first->offset);
        return KRC_PRODUCER_SURPRISED;
    }
    drop_first(p, queue);
    krc_backoff_clear(&queue->backoff);
    queue->state = p->txn->id != NULL ? KRC_QUEUE_FLOWING : KRC_QUEUE_PROBING;
    p->retried_code = 0;
    return KRC_PRODUCER_RUNS;
}

/* The other queues go on, so that what was written can be committed. */
static void end_queue(struct krc_producer *p, struct krc_queue *queue)
{
    p->rejected_bytes = queue->first->size;
    p->rejected_count = queue->first->count;
    queue->state = KRC_QUEUE_ENDED;
    queue->unsent = NULL;
    while (queue->first != NULL)
        drop_first(p, queue);
}

static enum krc_producer_stop take_rejection(struct krc_producer *p, struct krc_queue *queue,
                                             const struct krc_produce_partition *result)
{
    const struct krc_queued_batch *batch = queue->first;
    int16_t code = result->error_code;
    bool is_too_large =
        code == KRC_KAFKA_MESSAGE_TOO_LARGE || code == KRC_KAFKA_RECORD_LIST_TOO_LARGE;
    struct krc_bytes why =
        result->record_error_count > 0 ? result->record_errors[0].message : result->error_message;
    if (is_too_large)
        why = krc_bytes_of("raise max.message.bytes of the topic");
    else if (why.len == 0 || code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED)
        why = krc_bytes_of(krc_refusal_text(KRC_API_PRODUCE, code));
    if (krc_restore_txn_check(p->txn, code, &p->error) < 0)
        return KRC_PRODUCER_FAILED;
    p->rejected_code = code;
    krc_fail(&p->error, is_too_large ? KRC_E_TOO_LARGE : KRC_E_REFUSED,
             "%s-%d rejects the batch of %zu bytes at %s %lld of the backup: %s (%.*s)",
             p->topic->name, (int)queue->partition, batch->size, p->unit,
             (long long)batch->source_offset, krc_kafka_error_name(code), (int)why.len,
             (const char *)why.data);
    if (is_too_large) {
        end_queue(p, queue);
        return KRC_PRODUCER_RUNS;
    }
    return code == KRC_KAFKA_OUT_OF_ORDER_SEQUENCE_NUMBER ||
                   code == KRC_KAFKA_DUPLICATE_SEQUENCE_NUMBER ||
                   code == KRC_KAFKA_UNKNOWN_PRODUCER_ID
               ? KRC_PRODUCER_SURPRISED
               : KRC_PRODUCER_FAILED;
}

/* NULL: there is no response, or it lacks the partition. */
static const struct krc_produce_partition *result_for(const struct krc_response *answer,
                                                      int32_t partition)
{
    const struct krc_produce_response *r = answer->response;
    for (int32_t t = 0; answer->rc >= 0 && t < r->topic_count; t++)
        for (int32_t i = 0; i < r->topics[t].partition_count; i++)
            if (r->topics[t].partitions[i].index == partition)
                return &r->topics[t].partitions[i];
    return NULL;
}

/* A batch that follows a rejected one must be rejected for its sequence. */
static enum krc_producer_stop take_after_end(int16_t code)
{
    bool is_rejected = code == KRC_KAFKA_OUT_OF_ORDER_SEQUENCE_NUMBER ||
                       code == KRC_KAFKA_MESSAGE_TOO_LARGE ||
                       code == KRC_KAFKA_RECORD_LIST_TOO_LARGE;
    return is_rejected ? KRC_PRODUCER_RUNS : KRC_PRODUCER_SURPRISED;
}

static void take_result(struct krc_producer *p, struct krc_queue *queue,
                        const struct krc_produce_partition *result)
{
    int16_t code = result == NULL ? KRC_KAFKA_NETWORK_EXCEPTION : result->error_code;
    if (queue->state == KRC_QUEUE_ENDED)
        p->stop = take_after_end(code);
    else if (code == 0)
        p->stop = take_offset(p, queue, result);
    else if (result == NULL ||
             (krc_kafka_error_retriable(code) && code != KRC_KAFKA_CORRUPT_MESSAGE))
        retry_later(p, queue, code);
    else
        p->stop = take_rejection(p, queue, result);
}

static void responded(void *arg, const struct krc_response *answer)
{
    struct krc_produce_sent *sent = arg;
    struct krc_producer *p = sent->producer;
    const struct krc_produce_response *response = answer->response;
    size_t before = p != NULL ? p->queued_bytes : 0;
    for (int i = 0; p != NULL && i < sent->count; i++) {
        struct krc_queue *queue = sent->queues[i];
        if (queue->state != KRC_QUEUE_DRAINING && p->stop == KRC_PRODUCER_RUNS)
            take_result(p, queue, result_for(answer, queue->partition));
        if (--queue->in_flight == 0 && queue->state == KRC_QUEUE_DRAINING) {
            queue->state = KRC_QUEUE_PROBING;
            queue->unsent = queue->first;
        }
    }
    if (p != NULL && p->queued_bytes < before)
        krc_send_rate_acknowledged(p->rate, before - p->queued_bytes, response->throttle_time_ms,
                                   krc_loop_now_ms());
    if (p != NULL)
        KRC_LIST_REMOVE(sent, next, back);
    free(sent);
}

/* ---- Requests -------------------------------------------------------------------------------- */

/* NULL: unknown. */
static struct krc_node *leader_of_queue(const struct krc_producer *p, const struct krc_queue *queue)
{
    const struct krc_partition_info *info = krc_partition_info(p->topic, queue->partition);
    return info != NULL ? krc_node_find(&p->txn->client->cluster.nodes, info->leader_id) : NULL;
}

static bool is_about_to_be_ready(const struct krc_conn *conn)
{
    return conn != NULL && conn->state != KRC_CONN_CLOSED && !krc_conn_is_overdue(conn);
}

/* The usual one stands in for an extra one that is refused or late.  Any sooner, it would get the first
 * batches of all queues.  A quota is for all connections together. */
static struct krc_conn *choose_conn(const struct krc_producer *p, const struct krc_queue *queue,
                                    struct krc_node *leader)
{
    int index = queue->rank % p->connections - 1;
    struct krc_conn *usual = krc_node_conn(leader, KRC_FOR_PRODUCING);
    if (usual == NULL || index < 0 || p->rate->is_throttled || krc_node_refuses_extras(leader))
        return usual;
    struct krc_conn *extra = krc_node_extra_conn(leader, index);
    return extra != NULL || is_about_to_be_ready(leader->conns[KRC_PURPOSES + index]) ? extra
                                                                                      : usual;
}

/* Connects ahead of the first batch, and keeps an extra connection from closing while it is idle. */
static void want_queue_conn(const struct krc_producer *p, const struct krc_queue *queue)
{
    struct krc_node *leader = p->connections > 1 ? leader_of_queue(p, queue) : NULL;
    if (leader != NULL)
        (void)choose_conn(p, queue, leader);
}

static bool is_for_producing(const struct krc_conn *conn)
{
    return conn->purpose == KRC_FOR_PRODUCING || conn->is_extra;
}

/* The connection on which the queue may send now; NULL: none. */
static struct krc_conn *conn_of(struct krc_producer *p, const struct krc_queue *queue)
{
    struct krc_cluster *cluster = &p->txn->client->cluster;
    if (queue->unsent == NULL ||
        queue->in_flight >= (queue->state == KRC_QUEUE_FLOWING ? WINDOW : 1) ||
        krc_backoff_waits(&cluster->link, &queue->backoff))
        return NULL;
    struct krc_node *leader = leader_of_queue(p, queue);
    if (leader == NULL) {
        krc_metadata_refresh(&cluster->metadata);
        return NULL;
    }
    struct krc_conn *conn = choose_conn(p, queue, leader);
    return queue->in_flight == 0 || conn == queue->conn ? conn : NULL;
}

static int send_request(struct krc_producer *p, struct krc_conn *conn, krc_error *error)
{
    struct krc_produce_request_partition data[KRC_QUEUES_MAX];
    struct krc_produce_sent *sent = calloc(1, sizeof *sent);
    if (sent == NULL)
        return krc_fail_nomem(error, sizeof *sent);
    for (struct krc_queue *queue = p->queues; queue < p->queues + p->queue_count; queue++) {
        if (conn_of(p, queue) != conn)
            continue;
        data[sent->count] = (struct krc_produce_request_partition){
            queue->partition, {queue->unsent->bytes, queue->unsent->size}};
        sent->queues[sent->count++] = queue;
        queue->unsent = queue->unsent->next;
        queue->conn = conn;
        queue->in_flight++;
    }
    struct krc_produce_request_topic topic = {krc_bytes_of(p->topic->name), data, sent->count};
    struct krc_produce_request body = {.acks = -1,
                                       .timeout_ms =
                                           (int32_t)conn->link->settings.request_timeout_ms,
                                       .topics = &topic,
                                       .topic_count = 1};
    if (p->txn->id != NULL)
        body.transactional_id = krc_bytes_of(p->txn->id);
    sent->producer = p;
    KRC_LIST_INSERT(&p->sent, sent, next, back);
    int rc = krc_conn_send(conn, &krc_produce_api, krc_conn_version(conn, &krc_produce_api), &body,
                           0, responded, sent, error);
    if (rc < 0) {
        KRC_LIST_REMOVE(sent, next, back);
        free(sent);
    }
    return rc;
}

/* After a failure to send, a producer's queues no longer match its requests. */
static void send_due_batches(struct krc_producer *last)
{
    struct krc_conn *conn;
    for (struct krc_producer *p = last; p != NULL; p = p->previous)
        for (int i = 0; i < p->queue_count; i++) {
            want_queue_conn(p, &p->queues[i]);
            while (p->stop == KRC_PRODUCER_RUNS && (conn = conn_of(p, &p->queues[i])) != NULL)
                if (send_request(p, conn, &p->error) < 0)
                    p->stop = KRC_PRODUCER_FAILED;
        }
}

/* Nothing else wakes the loop when a queue's backoff ends. */
static int64_t next_resend_ms(const struct krc_producer *last, int64_t now_ms)
{
    enum { BRIEF_MS = 50 };
    int64_t next_ms = now_ms + BRIEF_MS;
    for (const struct krc_producer *p = last; p != NULL; p = p->previous)
        for (int i = 0; i < p->queue_count; i++)
            if (p->queues[i].backoff.not_before_ms > now_ms)
                next_ms = krc_sooner(next_ms, p->queues[i].backoff.not_before_ms);
    return next_ms;
}

/* An upload is progress, unless it only repeats a batch that has failed. */
static int64_t last_progress_ms(const struct krc_producer *p)
{
    int64_t ms = p->rate->excused_ms;
    for (const struct krc_conn *c = p->txn->client->cluster.nodes.conns; c != NULL; c = c->next)
        if (p->retried_code == 0 && is_for_producing(c))
            ms = krc_greatest(ms, c->uploaded_ms);
    return ms;
}

static int wait_briefly(struct krc_producer *p, int64_t began_ms, krc_error *error)
{
    struct krc_client *client = p->txn->client;
    int64_t now_ms = krc_loop_now_ms();
    int64_t deadline_ms =
        krc_greatest(began_ms, last_progress_ms(p)) + client->config->api_timeout_ms;
    int rc = krc_client_finish(client, now_ms >= deadline_ms ? now_ms : next_resend_ms(p, now_ms),
                               "no batch was acknowledged", error);
    if (rc == KRC_E_TIMEOUT && now_ms < deadline_ms)
        return KRC_OK;
    if (rc == KRC_E_TIMEOUT && p->retried_code != 0)
        krc_error_in(error, "topic %s, %s", p->topic->name, krc_kafka_error_name(p->retried_code));
    return rc;
}

/* Each connection should have a batch.  A quota pauses after each request, so that should have one of each
 * partition. */
static bool has_full_queues(const struct krc_producer *p)
{
    if (p->queued_count == 0)
        return false;
    int64_t batches =
        p->rate->is_throttled ? p->queue_count : krc_least(p->connections, p->queue_count);
    size_t wanted = p->queued_bytes / p->queued_count * (size_t)(batches - 1);
    return p->queued_bytes > (p->is_far ? FAR_BYTES_MAX : QUEUED_BYTES_MAX) ||
           p->queued_count > QUEUED_COUNT_MAX ||
           (int64_t)p->rate->queued_bytes > krc_send_rate_queue_limit(p->rate, (int64_t)wanted);
}

static bool awaits_responses(const struct krc_producer *p)
{
    return p->queued_count > 0 || p->sent != NULL;
}

static int send_while(struct krc_producer *p, bool (*goes_on)(const struct krc_producer *p),
                      krc_error *error)
{
    int64_t began_ms = p->txn->client->cluster.link.now_ms = krc_loop_now_ms();
    while (p->stop == KRC_PRODUCER_RUNS && goes_on(p)) {
        send_due_batches(p);
        KRC_TRY(wait_briefly(p, began_ms, error));
    }
    return p->stop == KRC_PRODUCER_RUNS ? KRC_OK : krc_return(p->error.code, &p->error, error);
}

static bool are_connections_busy(const struct krc_nodes *nodes)
{
    for (const struct krc_conn *c = nodes->conns; c != NULL; c = c->next)
        if (is_for_producing(c) && (c->throttled_to_ms > krc_loop_now_ms() ||
                                    (c->first != NULL && c->first->api->id == KRC_API_PRODUCE)))
            return true;
    return false;
}

/* Each of those requests has its own timeout. */
int krc_producers_await_turn(struct krc_client *client, krc_error *error)
{
    enum { LOOK_AGAIN_MS = 20 };
    while (are_connections_busy(&client->cluster.nodes))
        KRC_TRY(krc_pause_calls(client, krc_loop_now_ms() + LOOK_AGAIN_MS, "restoring", error));
    return KRC_OK;
}

/* ---- Queues ---------------------------------------------------------------------------------- */

static int next_rank_at(const struct krc_producer *last, const struct krc_node *leader)
{
    for (const struct krc_producer *p = last; p != NULL; p = p->previous)
        for (int i = p->queue_count; i-- > 0;)
            if (leader_of_queue(p, &p->queues[i]) == leader)
                return p->queues[i].rank + 1;
    return 0;
}

struct krc_queue *krc_producer_add_queue(struct krc_producer *p, int32_t partition,
                                         int64_t end_offset)
{
    struct krc_queue queue = {.partition = partition, .end_offset = end_offset};
    queue.rank = next_rank_at(p, leader_of_queue(p, &queue));
    want_queue_conn(p, &queue);
    p->queues[p->queue_count] = queue;
    return &p->queues[p->queue_count++];
}

int krc_producer_send(struct krc_producer *p, struct krc_queue *queue, struct krc_bytes bytes,
                      int32_t count, krc_error *error)
{
    const struct krc_batch_stamp stamp = {p->txn->producer_id, p->txn->epoch, queue->sequence,
                                          p->txn->id != NULL};
    if (queue->state == KRC_QUEUE_ENDED)
        return KRC_OK;
    KRC_ASSERT(count > 0 && queue->sequence >= 0);
    KRC_ASSERT(queue->first == NULL ||
               queue->last->offset + queue->last->count == queue->end_offset);
    struct krc_queued_batch *batch = malloc(sizeof *batch + bytes.len);
    if (batch == NULL)
        return krc_fail_nomem(error, bytes.len);
    *batch = (struct krc_queued_batch){.source_offset = (int64_t)krc_be64(bytes.data),
                                       .offset = queue->end_offset,
                                       .count = count,
                                       .size = bytes.len};
    krc_batch_stamp(memcpy(batch->bytes, bytes.data, bytes.len), bytes.len, &stamp);
    *(queue->first == NULL ? &queue->first : &queue->last->next) = batch;
    queue->last = batch;
    queue->unsent = queue->unsent == NULL ? batch : queue->unsent;
    queue->end_offset += count;
    queue->sequence = (int32_t)(((int64_t)queue->sequence + count) & INT32_MAX);
    p->queued_bytes += bytes.len;
    p->queued_count++;
    krc_send_rate_queued(p->rate, bytes.len, krc_loop_now_ms());
    if (p->is_far && bytes.len >= EAGER_BYTES) {
        krc_loop_wait(p->txn->client->loop, krc_loop_now_ms());
        send_due_batches(p);
    }
    return send_while(p, has_full_queues, error);
}

int krc_producer_flush(struct krc_producer *p, krc_error *error)
{
    return send_while(p, awaits_responses, error);
}

void krc_producer_close(struct krc_producer *p)
{
    for (; p->sent != NULL; p->sent = p->sent->next)
        p->sent->producer = NULL;
    for (int i = 0; i < p->queue_count; i++)
        while (p->queues[i].first != NULL)
            drop_first(p, &p->queues[i]);
}
