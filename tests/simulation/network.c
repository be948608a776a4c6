/*
 * Connections between the processes and the brokers.  This file implements consumer/driver/loop.h,
 * so the linker takes it instead of libuv's side.
 *
 * Requests that are on their way still arrive after the sender has closed the connection or crashed.
 */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "consumer/driver/loop.h"
#include "consumer/driver/socket.h"
#include "tests/simulation/simulation.h"
#include "tests/support/apis.h"

enum spoil { NONE, LATE_REQUEST, LATE_RESPONSE, LOST_REQUEST, CUT_RESPONSE, SPOILS };

struct packet {
    struct packet *next;
    int64_t sent_ms, arrival_ms;
    enum { DATA, ACCEPTED, REFUSED, CLOSED } type;
    enum spoil spoil;
    struct krc_buffer bytes;
};

static struct link {
    struct link *next;
    int process, node;
    struct krc_conn *conn; /* NULL: the process has closed it */
    bool is_cut;           /* the broker has */
    struct packet *requests, *responses;
    struct broker_request request; /* the first one, if the broker has begun it */
    int64_t answer_ms;             /* the latest time for its answer; 0: not begun */
    struct world_session session;
} *links;

static int64_t restart_ms[NODES + 1];
static enum spoil next_request, next_commit;

static struct packet *push(struct packet **queue, int type, const uint8_t *bytes, size_t len)
{
    while (*queue != NULL)
        queue = &(*queue)->next;
    *queue = malloc(sizeof **queue);
    **queue = (struct packet){
        .sent_ms = run.now_ms, .arrival_ms = run.now_ms + 1 + any(1 << any(7)), .type = type};
    build_append(&(*queue)->bytes, bytes, len);
    return *queue;
}

static void pop(struct packet **queue)
{
    struct packet *first = *queue;
    *queue = first->next;
    krc_buffer_free(&first->bytes);
    free(first);
}

static int64_t arrival_ms(const struct packet *queue)
{
    return queue == NULL ? NEVER : queue->arrival_ms;
}

/* ---- The brokers' side ---- */

static void end_request(struct link *link)
{
    if (link->answer_ms != 0)
        broker_drop(&link->request);
    link->answer_ms = 0;
    pop(&link->requests);
}

static void cut(struct link *link)
{
    trace("p%d: n%d closes a connection", link->process, link->node);
    link->is_cut = true;
    push(&link->responses, CLOSED, NULL, 0);
    while (link->requests != NULL)
        end_request(link);
}

/* The world has room for one fetch session per broker; each connection gets it in turn. */
static void swap_session(struct link *link)
{
    struct world_session other = world.nodes[link->node].session;
    world.nodes[link->node].session = link->session;
    link->session = other;
}

static struct sender sender_of(const struct link *link)
{
    return (struct sender){link->process, link->requests->sent_ms, link->conn == NULL};
}

/* The response travels in two packets. */
static void answer(struct link *link)
{
    static struct krc_buffer frame;
    enum spoil spoil = link->requests->spoil;
    bool is_slow = run.plan->has_small_buffers && link->request.frame.api == KRC_API_FETCH;
    frame.len = 0;
    swap_session(link);
    brokers_answer(&link->request, sender_of(link), &frame);
    swap_session(link);
    end_request(link);
    size_t head = (size_t)any((int)frame.len);
    push(&link->responses, DATA, frame.data, head);
    if (spoil == CUT_RESPONSE) {
        cut(link);
        return;
    }
    struct packet *rest = push(&link->responses, DATA, frame.data + head, frame.len - head);
    rest->arrival_ms += is_slow ? (int64_t)frame.len / 3 : 0;
    if (spoil == LATE_RESPONSE)
        rest->arrival_ms = end_of_delay();
}

static void answer_waiting(bool logs_changed)
{
    for (struct link *link = links; link != NULL; link = link->next) {
        bool looks = logs_changed || link->request.frame.api != KRC_API_FETCH;
        if (link->answer_ms != 0 &&
            (link->answer_ms <= run.now_ms || (looks && broker_has_news(&link->request))))
            answer(link);
    }
}

static void trace_request(const struct link *link)
{
    static const char *const spoils[SPOILS] = {"", " (arrives late)", " (is answered late)",
                                               " (is lost)", " (the answer is cut)"};
    char text[512];
    if (!run.is_traced)
        return;
    broker_describe(&link->request, true, text, sizeof text);
    trace("    p%d %s%s", link->process, text, spoils[link->requests->spoil]);
}

static void begin_request(struct link *link)
{
    const struct krc_buffer *frame = &link->requests->bytes;
    swap_session(link);
    broker_take(&link->request, link->node, frame->data + 4, frame->len - 4);
    swap_session(link);
    link->answer_ms = run.now_ms + broker_patience_ms(&link->request);
    run.outcome->steps++;
    trace_request(link);
    if (link->requests->spoil == LOST_REQUEST) {
        cut(link);
        return;
    }
    brokers_begin(&link->request, sender_of(link));
    if (broker_has_news(&link->request))
        answer(link);
    answer_waiting(false); /* the request may have completed a rebalance */
}

static void free_closed_links(void)
{
    for (struct link **at = &links, *link; (link = *at) != NULL;) {
        if (link->conn != NULL || link->requests != NULL) {
            at = &link->next;
            continue;
        }
        *at = link->next;
        while (link->responses != NULL)
            pop(&link->responses);
        free(link);
    }
}

int64_t network_tick(bool logs_changed)
{
    int64_t next_ms = NEVER;
    for (int node = 1; node <= NODES; node++)
        world.nodes[node].is_up = restart_ms[node] <= run.now_ms;
    answer_waiting(logs_changed);
    for (struct link *link = links; link != NULL; link = link->next)
        if (link->answer_ms == 0 && arrival_ms(link->requests) <= run.now_ms)
            begin_request(link);
    free_closed_links();
    for (struct link *link = links; link != NULL; link = link->next) {
        if (link->conn != NULL)
            process_wake(link->process, arrival_ms(link->responses));
        next_ms = krc_sooner(next_ms,
                             link->answer_ms != 0 ? link->answer_ms : arrival_ms(link->requests));
    }
    return next_ms;
}

/* ---- Faults ---- */

void stop_broker(void)
{
    int node = 1 + any(NODES);
    restart_ms[node] = end_of_delay();
    trace("n%d stops for %d ms", node, (int)(restart_ms[node] - run.now_ms));
    for (struct link *link = links; link != NULL; link = link->next)
        if (link->node == node)
            cut(link);
}

void cut_connection(void)
{
    for (struct link *link = links; link != NULL; link = link->next)
        if (any(3) == 0)
            cut(link);
}

void spoil_request(void)
{
    next_request = (enum spoil)(1 + any(SPOILS - 1));
}

void spoil_commit(void)
{
    next_commit = (enum spoil)(1 + any(SPOILS - 1));
}

void network_heal(void)
{
    next_request = next_commit = NONE;
}

void network_crash(void)
{
    for (struct link *link = links; link != NULL; link = link->next)
        if (link->process == self)
            link->conn = NULL;
}

/* ---- The processes' side ---- */

/* Hosts are "n1" to "n3". */
static void resolve(void *io, struct krc_conn *conn)
{
    (void)io;
    krc_conn_resolved(conn, &(struct krc_address){.bytes = {conn->host[1] - '0'}, .len = 1}, 1);
}

static void close_link(void *io, struct krc_conn *conn)
{
    struct link *link = conn->io;
    (void)io;
    if (link != NULL)
        link->conn = NULL;
    conn->io = NULL;
}

static void connect_to(void *io, struct krc_conn *conn, const struct krc_address *address)
{
    struct link *link = malloc(sizeof *link);
    close_link(io, conn);
    *link = (struct link){.next = links, .process = self, .node = address->bytes[0], .conn = conn};
    conn->io = links = link;
    push(&link->responses, world.nodes[link->node].is_up ? ACCEPTED : REFUSED, NULL, 0);
}

static void send_frame(void *io, struct krc_conn *conn, const uint8_t *bytes, size_t len)
{
    struct link *link = conn->io;
    int key = krc_be16(bytes + 4);
    bool is_commit = key == krc_apis[KRC_API_OFFSET_COMMIT].key ||
                     key == krc_apis[KRC_API_END_TXN].key ||
                     (key == krc_apis[KRC_API_PRODUCE].key && any(4) == 0);
    enum spoil *spoil = is_commit ? &next_commit : &next_request;
    (void)io;
    if (link->is_cut)
        return;
    struct packet *packet = push(&link->requests, DATA, bytes, len);
    run.outcome->extra_fetches += conn->is_extra && key == krc_apis[KRC_API_FETCH].key;
    packet->spoil = *spoil;
    *spoil = NONE;
    if (packet->spoil == LATE_REQUEST)
        packet->arrival_ms = end_of_delay();
}

const struct krc_io_ops krc_loop_io = {
    .resolve = resolve, .connect = connect_to, .send = send_frame, .close = close_link};

static void receive(struct link *link, const struct packet *packet)
{
    if (packet->type == ACCEPTED)
        krc_conn_connected(link->conn);
    else if (packet->type == REFUSED)
        krc_conn_failed(link->conn, true, "cannot connect: connection refused");
    else if (packet->type == CLOSED)
        krc_socket_ended(link->conn, &(struct krc_tls_link){0}, NULL);
    for (size_t at = 0, len; at < packet->bytes.len && link->conn != NULL; at += len) {
        uint8_t *space;
        krc_conn_space(link->conn, &space, &len);
        len = len < packet->bytes.len - at ? len : packet->bytes.len - at;
        memcpy(space, packet->bytes.data + at, len);
        krc_conn_received(link->conn, len);
    }
}

/* ---- consumer/driver/loop.h ---- */

struct krc_loop {
    struct krc_cluster *cluster;
};

static int64_t tick(struct krc_cluster *cluster)
{
    cluster->link.now_ms = run.now_ms;
    cluster->link.utc_offset_ms = run.utc_offset_ms;
    return krc_cluster_tick(cluster);
}

static void receive_all(struct krc_loop *loop)
{
    loop->cluster->link.now_ms = run.now_ms;
    for (struct link *link = links; link != NULL; link = link->next)
        while (link->process == self && link->conn != NULL &&
               arrival_ms(link->responses) <= run.now_ms) {
            receive(link, link->responses);
            pop(&link->responses);
        }
}

void krc_loop_iterate(struct krc_loop *loop, int64_t deadline_ms, bool for_records)
{
    if (krc_loop_is_overdue(loop)) {
        receive_all(loop);
        deadline_ms = 0;
    }
    int64_t until_ms = krc_sooner(tick(loop->cluster), deadline_ms);
    bool is_ready = for_records && krc_fetch_first_ready(&loop->cluster->fetching) != NULL;
    process_step();
    if (!is_ready && deadline_ms > run.now_ms)
        process_wait(until_ms);
    receive_all(loop);
    tick(loop->cluster);
}

bool krc_loop_is_overdue(const struct krc_loop *loop)
{
    return run.now_ms - loop->cluster->link.now_ms >= 100;
}

int krc_loop_open(struct krc_loop **loop, struct uv_loop_s *uv, struct krc_cluster *cluster,
                  bool (*iterate)(void *arg), void *arg, krc_error *error)
{
    (void)uv, (void)iterate, (void)arg, (void)error;
    *loop = malloc(sizeof **loop);
    (*loop)->cluster = cluster;
    return KRC_OK;
}

void krc_loop_close(struct krc_loop *loop, void (*closed)(void *arg), void *arg)
{
    closed(arg);
    free(loop);
}

/* There are no socket options, no TLS, and no other threads. */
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
}
