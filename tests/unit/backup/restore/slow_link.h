/*
 * Replaces consumer/driver/loop.c by one link to the scripted brokers, in virtual time.  Only requests
 * are limited.  The brokers have Kafka's quotas, and end a transaction at its timeout.
 */
#ifndef KRC_TESTS_SLOW_LINK_H
#define KRC_TESTS_SLOW_LINK_H

#include "consumer/driver/loop.h"
#include "tests/support/broker_produce.h"
#include "protocol/apis.h"

enum { STEP_MS = 5, SOCKETS_MAX = 128, BURST_MS = 11000 };

struct quota {
    int64_t per_s;   /* 0: none */
    int64_t paid_ms; /* when all that was used has been earned */
};

/* 0: no limit. */
static struct slow_link {
    int64_t round_trip_ms, bytes_per_s;
    int64_t window;     /* what one connection carries in a round trip */
    int64_t dies_after; /* so many bytes */
    int64_t replication_ms;
    int connections_max;
    struct quota bytes, partitions;
} slow;

static struct {
    int64_t bytes, send_buffer_bytes;
    int produce_requests, producing_connections, timed_out_transactions;
    bool has_seemed_silent, has_blamed_broker;
} seen;

struct exchange {
    struct exchange *next;
    struct broker_request request;
    int64_t size, unsent, due_ms;
    struct krc_buffer response;
};

static struct socket {
    struct krc_conn *conn; /* NULL: closed */
    struct exchange *first;
    int node;
    int64_t muted_to_ms;
    bool has_produced;
} sockets[SOCKETS_MAX];

static int socket_count;
static int64_t now_ms = 1000000, transaction_ms, transaction_end_ms = INT64_MAX;
static int32_t throttle_ms; /* of the response that is being made */

/* ---- The brokers ---- */

/* Returns the debt. */
static int32_t charge(struct quota *q, int64_t amount)
{
    if (q->per_s > 0)
        q->paid_ms = krc_greatest(q->paid_ms, now_ms - BURST_MS) + amount * 1000 / q->per_s;
    return (int32_t)krc_greatest(q->paid_ms - now_ms, 0);
}

static void tell_throttle(enum krc_api_name api, void *response)
{
    if (api == KRC_API_PRODUCE)
        ((struct krc_produce_response *)response)->throttle_time_ms = throttle_ms;
    if (api == KRC_API_CREATE_TOPICS)
        ((struct krc_create_topics_response *)response)->throttle_time_ms = throttle_ms;
}

static void charge_creation(const struct krc_create_topics_request *request)
{
    world.fault_count = 0;
    throttle_ms = charge(&slow.partitions, 0);
    if (throttle_ms > 0)
        world_fail(KRC_API_CREATE_TOPICS, -1, KRC_KAFKA_THROTTLING_QUOTA_EXCEEDED, 1);
    else /* as if it had more than the world has room for */
        charge(&slow.partitions, INT64_C(15) * request->topics->partition_count);
}

static void respond(struct socket *s, struct exchange *e)
{
    enum krc_api_name api = e->request.frame.api;
    const void *body = e->request.frame.body;
    throttle_ms = api == KRC_API_PRODUCE ? charge(&slow.bytes, e->size) : 0;
    seen.producing_connections += api == KRC_API_PRODUCE && !s->has_produced;
    seen.produce_requests += api == KRC_API_PRODUCE;
    s->has_produced |= api == KRC_API_PRODUCE;
    if (api == KRC_API_CREATE_TOPICS)
        charge_creation(body);
    if (api == KRC_API_INIT_PRODUCER_ID)
        transaction_ms =
            ((const struct krc_init_producer_id_request *)body)->transaction_timeout_ms;
    if (api == KRC_API_ADD_PARTITIONS_TO_TXN && transaction_ms > 0)
        transaction_end_ms = now_ms + transaction_ms;
    if (api == KRC_API_END_TXN || api == KRC_API_INIT_PRODUCER_ID)
        transaction_end_ms = INT64_MAX;
    world.edit = tell_throttle;
    broker_begin(&e->request);
    broker_answer(&e->request, &e->response);
    e->due_ms = now_ms + slow.round_trip_ms + (api == KRC_API_PRODUCE ? slow.replication_ms : 0);
    s->muted_to_ms = now_ms + throttle_ms;
}

/* ---- The link ---- */

static void end_exchange(struct exchange *e)
{
    broker_drop(&e->request);
    krc_buffer_free(&e->response);
    free(e);
}

static void close_socket(void *loop, struct krc_conn *conn)
{
    struct socket *s = conn->io;
    (void)loop;
    for (struct exchange *e; s != NULL && (e = s->first) != NULL; end_exchange(e))
        s->first = e->next;
    if (s != NULL)
        s->conn = conn->io = NULL;
}

static void open_socket(void *loop, struct krc_conn *conn, const struct krc_address *address)
{
    int open = 0;
    (void)loop;
    for (int i = 0; i < socket_count; i++)
        open += sockets[i].conn != NULL;
    if (socket_count == SOCKETS_MAX || (slow.connections_max > 0 && open >= slow.connections_max)) {
        krc_conn_failed(conn, true, "too many connections");
        return;
    }
    sockets[socket_count] = (struct socket){conn, .node = address->bytes[0]};
    conn->io = &sockets[socket_count++];
    krc_conn_connected(conn);
}

static void resolve(void *loop, struct krc_conn *conn)
{
    (void)loop;
    krc_conn_resolved(conn, &(struct krc_address){.bytes = {conn->host[1] - '0'}, .len = 1}, 1);
}

static void send_frame(void *loop, struct krc_conn *conn, const uint8_t *bytes, size_t len)
{
    struct socket *s = conn->io;
    struct exchange **last = &s->first;
    (void)loop;
    while (*last != NULL)
        last = &(*last)->next;
    *last = calloc(1, sizeof **last);
    (*last)->size = (*last)->unsent = (int64_t)len;
    broker_take(&(*last)->request, s->node, bytes + 4, len - 4);
}

const struct krc_io_ops krc_loop_io = {
    .resolve = resolve, .connect = open_socket, .send = send_frame, .close = close_socket};

static struct exchange *uploading(const struct socket *s)
{
    struct exchange *e = s->muted_to_ms <= now_ms ? s->first : NULL;
    while (e != NULL && e->unsent == 0)
        e = e->next;
    return e;
}

/* What each connection may send in this step. */
static int64_t fair_share(void)
{
    int64_t senders = 0;
    for (int i = 0; i < socket_count; i++)
        senders += uploading(&sockets[i]) != NULL;
    if (senders == 0 || (slow.dies_after > 0 && seen.bytes >= slow.dies_after))
        return 0;
    return krc_least(slow.bytes_per_s > 0 ? slow.bytes_per_s * STEP_MS / 1000 / senders : INT32_MAX,
                     slow.window > 0 ? slow.window * STEP_MS / slow.round_trip_ms : INT32_MAX);
}

static void upload(struct socket *s, int64_t share)
{
    for (struct exchange *e; share > 0 && (e = uploading(s)) != NULL;) {
        int64_t bytes = krc_least(share, e->unsent);
        share -= bytes;
        seen.bytes += bytes;
        krc_conn_uploaded(s->conn, (size_t)bytes);
        if ((e->unsent -= bytes) == 0)
            respond(s, e);
    }
}

static void download(struct socket *s)
{
    for (struct exchange *e; (e = s->first) != NULL && e->unsent == 0 && e->due_ms <= now_ms;
         end_exchange(e)) {
        s->first = e->next;
        for (size_t at = 0, len; at < e->response.len && s->conn != NULL; at += len) {
            uint8_t *space;
            krc_conn_space(s->conn, &space, &len);
            memcpy(space, e->response.data + at, len);
            krc_conn_received(s->conn, len);
        }
    }
}

static void watch_silence(const struct socket *s)
{
    if (s->conn == NULL || !krc_conn_is_overdue(s->conn))
        return;
    seen.has_seemed_silent = true;
    seen.has_blamed_broker |= krc_node_is_overdue(s->conn->node);
}

/* ---- consumer/driver/loop.h; the loop is its cluster ---- */

void krc_loop_iterate(struct krc_loop *loop, int64_t deadline_ms, bool for_records)
{
    struct krc_cluster *cluster = (void *)loop;
    (void)for_records;
    cluster->link.now_ms = now_ms;
    (void)krc_cluster_tick(cluster);
    if (deadline_ms <= now_ms)
        return;
    int64_t share = fair_share();
    for (int i = 0; i < socket_count; i++) {
        upload(&sockets[i], share);
        download(&sockets[i]);
        watch_silence(&sockets[i]);
    }
    cluster->link.now_ms = now_ms += STEP_MS;
    if (now_ms >= transaction_end_ms) {
        world_abort_transaction();
        transaction_end_ms = INT64_MAX;
        seen.timed_out_transactions++;
    }
}

int64_t krc_loop_now_ms(void)
{
    return now_ms;
}

int krc_loop_open(struct krc_loop **loop, struct uv_loop_s *uv, struct krc_cluster *cluster,
                  bool (*iterate)(void *arg), void *arg, krc_error *error)
{
    (void)uv, (void)iterate, (void)arg, (void)error;
    *loop = (void *)cluster;
    return KRC_OK;
}

void krc_loop_close(struct krc_loop *loop, void (*closed)(void *arg), void *arg)
{
    (void)loop;
    closed(arg);
}

bool krc_loop_is_overdue(const struct krc_loop *loop)
{
    (void)loop;
    return false;
}

/* There are no socket options, no TLS, and no other threads. */
void krc_loop_configure(struct krc_loop *loop, struct krc_tls_context *tls, struct krc_login *login,
                        int64_t send_bytes, int64_t receive_bytes)
{
    (void)loop, (void)tls, (void)login, (void)receive_bytes;
    seen.send_buffer_bytes = send_bytes;
}

int krc_loop_descriptor(struct krc_loop *loop, int *timeout_ms)
{
    (void)loop;
    *timeout_ms = 0;
    return -1;
}

void krc_loop_wake(struct krc_loop *loop)
{
    (void)loop;
}

#endif
