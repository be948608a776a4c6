/*
 * Replaces consumer/driver/loop.c by connections to the scripted brokers.  They have delays, but no
 * faults: tests/simulation has those.
 */
#include "base/clock.h"
#include "consumer/driver/loop.h"
#include "tests/lives/cluster.h"
#include "tests/lives/scheduler.h"
#include "tests/support/broker.h"

struct exchange {
    struct exchange *next;
    struct broker_request request;
    struct krc_buffer response; /* empty: the broker has not made it yet */
    int64_t patience_ms;        /* until when the broker may wait for news */
    int64_t arrival_ms;         /* of the request, and then of the response */
};

struct link {
    struct link *next;
    struct krc_conn *conn; /* NULL: it is closed */
    int node, cluster;     /* cluster_number() */
    bool is_connected;
    struct exchange *exchanges;
};

struct krc_loop {
    struct krc_cluster *cluster;
    struct link *links;
    bool has_sent;
};

static int64_t arrival_time(void)
{
    return life.now_ms + 1 + any(1 << any(5));
}

/* ---- What the client asks for ---- */

/* Hosts are "n1" and "n2". */
static void resolve(void *loop, struct krc_conn *conn)
{
    (void)loop;
    krc_conn_resolved(conn, &(struct krc_address){.bytes = {conn->host[1] - '0'}, .len = 1}, 1);
}

static void close_link(void *loop, struct krc_conn *conn)
{
    struct link *link = conn->io;
    (void)loop;
    if (link != NULL)
        link->conn = NULL;
    conn->io = NULL;
}

static void open_link(void *arg, struct krc_conn *conn, const struct krc_address *address)
{
    struct krc_loop *loop = arg;
    struct link *link = malloc(sizeof *link);
    close_link(loop, conn);
    *link = (struct link){loop->links, conn, address->bytes[0], .cluster = cluster_number()};
    conn->io = loop->links = link;
}

static void send_frame(void *loop, struct krc_conn *conn, const uint8_t *bytes, size_t len)
{
    struct link *link = conn->io;
    struct exchange *e = calloc(1, sizeof *e), **last = &link->exchanges;
    while (*last != NULL)
        last = &(*last)->next;
    *last = e;
    broker_take(&e->request, link->node, bytes + 4, len - 4);
    e->arrival_ms = arrival_time();
    e->patience_ms = e->arrival_ms + broker_patience_ms(&e->request);
    ((struct krc_loop *)loop)->has_sent = true;
}

const struct krc_io_ops krc_loop_io = {
    .resolve = resolve, .connect = open_link, .send = send_frame, .close = close_link};

/* ---- What happens to a connection ---- */

static void end_exchange(struct link *link)
{
    struct exchange *e = link->exchanges;
    link->exchanges = e->next;
    broker_drop(&e->request);
    krc_buffer_free(&e->response);
    free(e);
}

static void deliver_response(struct link *link)
{
    const struct krc_buffer *response = &link->exchanges->response;
    for (size_t at = 0, len; at < response->len && link->conn != NULL; at += len) {
        uint8_t *space;
        krc_conn_space(link->conn, &space, &len);
        len = len < response->len - at ? len : response->len - at;
        memcpy(space, response->data + at, len);
        krc_conn_received(link->conn, len);
    }
    end_exchange(link);
}

static int64_t next_event_ms(const struct link *link)
{
    const struct exchange *e = link->exchanges;
    if (link->conn == NULL)
        return NEVER;
    if (!link->is_connected || link->cluster != cluster_number())
        return life.now_ms;
    if (e == NULL)
        return NEVER;
    bool is_held = e->request.is_begun && e->response.len == 0 && !broker_has_news(&e->request);
    return is_held ? e->patience_ms : e->arrival_ms;
}

static void take_next_event(struct link *link)
{
    struct exchange *e = link->exchanges;
    if (link->cluster != cluster_number()) {
        krc_conn_failed(link->conn, false, "the broker has closed the connection");
    } else if (!link->is_connected) {
        link->is_connected = true;
        krc_conn_connected(link->conn);
    } else if (!e->request.is_begun) {
        broker_begin(&e->request);
    } else if (e->response.len == 0) {
        broker_answer(&e->request, &e->response);
        e->arrival_ms = arrival_time();
    } else {
        deliver_response(link);
    }
}

static void take_due_events(struct krc_loop *loop)
{
    loop->cluster->link.now_ms = krc_monotonic_ms();
    for (struct link *link = loop->links; link != NULL; link = link->next)
        while (next_event_ms(link) <= life.now_ms)
            take_next_event(link);
}

/* ---- consumer/driver/loop.h ---- */

int64_t krc_loop_now_ms(void)
{
    return krc_monotonic_ms();
}

static int64_t tick(struct krc_cluster *cluster)
{
    cluster->link.now_ms = krc_monotonic_ms();
    cluster->link.utc_offset_ms = life.now_ms - krc_monotonic_ms();
    return krc_cluster_tick(cluster);
}

static void await_event(struct krc_loop *loop, int64_t deadline_ms)
{
    int64_t until_ms = life.now_ms + krc_sooner(deadline_ms - krc_monotonic_ms(), HOUR_MS);
    for (const struct link *link = loop->links; link != NULL; link = link->next)
        until_ms = krc_sooner(until_ms, next_event_ms(link));
    thread_wait(&world, until_ms);
}

void krc_loop_iterate(struct krc_loop *loop, int64_t deadline_ms, bool for_records)
{
    if (krc_loop_is_overdue(loop)) {
        take_due_events(loop);
        deadline_ms = 0;
    }
    deadline_ms = krc_sooner(tick(loop->cluster), deadline_ms);
    if (loop->has_sent)
        thread_before_effect();
    loop->has_sent = false;
    if (!for_records || krc_fetch_first_ready(&loop->cluster->fetching) == NULL)
        await_event(loop, deadline_ms);
    take_due_events(loop);
    tick(loop->cluster);
}

bool krc_loop_is_overdue(const struct krc_loop *loop)
{
    return krc_monotonic_ms() - loop->cluster->link.now_ms >= 100;
}

int krc_loop_open(struct krc_loop **loop, struct uv_loop_s *uv, struct krc_cluster *cluster,
                  bool (*iterate)(void *arg), void *arg, krc_error *error)
{
    (void)uv, (void)iterate, (void)arg, (void)error;
    *loop = calloc(1, sizeof **loop);
    (*loop)->cluster = cluster;
    return KRC_OK;
}

void krc_loop_close(struct krc_loop *loop, void (*closed)(void *arg), void *arg)
{
    for (struct link *link; (link = loop->links) != NULL; free(link)) {
        loop->links = link->next;
        while (link->exchanges != NULL)
            end_exchange(link);
    }
    closed(arg);
    free(loop);
}

/* There are no socket options, no TLS and no logins. */
void krc_loop_configure(struct krc_loop *loop, struct krc_tls_context *tls, struct krc_login *login,
                        int64_t send_bytes, int64_t receive_bytes)
{
    (void)loop, (void)tls, (void)login, (void)send_bytes, (void)receive_bytes;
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
    thread_wake(&world);
}
