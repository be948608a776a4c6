/*
 * libuv's side of a cluster: sockets, a timer for the next tick, and threads for blocking work.
 */
#include "consumer/driver/loop.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <uv.h>

#include "base/clock.h"
#include "base/system.h"
#include "kafka/cluster/cluster.h"
#include "consumer/driver/login.h"
#include "consumer/driver/socket.h"
#include "consumer/driver/tls_link.h"
#include "consumer/driver/work.h"

enum { CIPHER_BYTES = 256 << 10 };

struct krc_loop {
    uv_loop_t own;
    uv_loop_t *uv; /* krc's own, or the application's */
    uv_timer_t timer;
    uv_async_t async;
    uv_prepare_t prepare; /* the application's loop: runs before it waits, */
    uv_check_t check;     /* and after */
    uv_idle_t idle;       /* active: the loop does not wait */
    struct krc_cluster *cluster;
    bool (*iterate)(void *arg);
    void *arg;
    int send_bytes, receive_bytes; /* -1: the system's choice */
    struct krc_tls_context *tls;   /* NULL: none */
    struct krc_login *login;       /* NULL: none */
    uint8_t *cipher;               /* a receive buffer for encrypted bytes, shared by all sockets */
    int links, logins;             /* not finished yet */
    int handles;                   /* libuv handles of the loop that are open */
    bool closing;
    void (*closed)(void *arg);
    void *closed_arg;
};

/* The socket of a connection.  It lives until libuv has closed it, which may be later. */
struct link {
    uv_tcp_t tcp;
    struct krc_lookup lookup; /* another thread's while `has_lookup` */
    uv_connect_t connect;
    struct krc_loop *loop;
    struct krc_conn *conn; /* NULL: the connection is closed */
    struct krc_tls_link tls;
    int low_water;
    bool has_tcp, has_lookup;
};

/* ---- Time ----------------------------------------------------------------------------------- */

int64_t krc_loop_now_ms(void)
{
    return (int64_t)(uv_hrtime() / 1000000);
}

bool krc_loop_is_overdue(const struct krc_loop *loop)
{
    enum { LONGEST_PAUSE_MS = 100 };
    return krc_loop_now_ms() - loop->cluster->link.now_ms >= LONGEST_PAUSE_MS;
}

static void on_timer(uv_timer_t *timer)
{
    (void)timer; /* only ends a wait: the next tick does what is due */
}

/* It repeats: libuv runs due timers before it waits, and would then wait without one. */
static void set_timer(struct krc_loop *loop, int64_t at_ms)
{
    if (at_ms == INT64_MAX) {
        uv_timer_stop(&loop->timer);
        return;
    }
    int64_t wait = at_ms - krc_loop_now_ms();
    uv_update_time(loop->uv);
    uv_timer_start(&loop->timer, on_timer, wait > 0 ? (uint64_t)wait : 0, 1);
}

static void begin_login(struct krc_loop *loop);

static int64_t tick(struct krc_loop *loop)
{
    loop->cluster->link.now_ms = krc_loop_now_ms();
    loop->cluster->link.utc_offset_ms = krc_now_ms() - loop->cluster->link.now_ms;
    if (loop->login == NULL)
        return krc_cluster_tick(loop->cluster);
    begin_login(loop);
    int64_t next_ms = krc_cluster_tick(loop->cluster);
    return krc_sooner(next_ms, krc_login_deadline(loop->login));
}

/* Does what is due; returns when the wait must end. */
static int64_t prepare_wait(struct krc_loop *loop)
{
    int64_t next_ms = tick(loop);
    for (struct krc_conn *conn = loop->cluster->nodes.conns; conn != NULL; conn = conn->next) {
        struct link *link = conn->io;
        uv_os_fd_t fd;
        if (link == NULL || !link->has_tcp || uv_fileno((uv_handle_t *)&link->tcp, &fd) != 0)
            continue;
        int64_t end_ms = krc_socket_set_low_water(fd, &link->low_water, conn, loop->tls != NULL);
        next_ms = krc_sooner(next_ms, end_ms);
    }
    return next_ms;
}

/* ---- Names ---------------------------------------------------------------------------------- */

/* In an application's loop, after libuv has closed the last handle. */
static void end_if_over(struct krc_loop *loop)
{
    if (!loop->closing || loop->uv == &loop->own || loop->handles > 0 || loop->links > 0 ||
        loop->logins > 0)
        return;
    loop->closed(loop->closed_arg);
    free(loop->cipher);
    free(loop);
}

static void free_link(struct link *link)
{
    if (link->has_tcp || link->has_lookup)
        return;
    struct krc_loop *loop = link->loop;
    krc_tls_free(link->tls.tls);
    free(link);
    loop->links--;
    end_if_over(loop);
}

static void look_up(void *link)
{
    krc_socket_look_up(&((struct link *)link)->lookup);
}

static void on_lookup(void *arg)
{
    struct link *link = arg;
    struct krc_conn *conn = link->conn;
    link->has_lookup = false;
    if (conn == NULL) {
        free_link(link);
        return;
    }
    link->loop->cluster->link.now_ms = krc_loop_now_ms();
    if (link->lookup.count > 0)
        krc_conn_resolved(conn, link->lookup.addresses, link->lookup.count);
    else
        krc_conn_failed(conn, true, "cannot resolve the host name: %s", link->lookup.why);
}

/* An IP address needs no look-up. */
static bool is_number(const struct krc_conn *conn, struct krc_address *address)
{
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
    if (uv_ip4_addr(conn->host, conn->port, &v4) == 0) {
        memcpy(address->bytes, &v4, address->len = sizeof v4);
        return true;
    }
    if (uv_ip6_addr(conn->host, conn->port, &v6) == 0) {
        memcpy(address->bytes, &v6, address->len = sizeof v6);
        return true;
    }
    return false;
}

static struct link *new_link(struct krc_loop *loop, struct krc_conn *conn)
{
    struct link *link = calloc(1, sizeof *link);
    if (link == NULL)
        return NULL;
    link->loop = loop;
    link->conn = conn;
    link->connect.data = link->tcp.data = link;
    conn->io = link;
    loop->links++;
    return link;
}

static void resolve(void *io, struct krc_conn *conn)
{
    struct krc_loop *loop = io;
    struct krc_address address;
    krc_error error;
    if (is_number(conn, &address)) {
        krc_conn_resolved(conn, &address, 1);
        return;
    }
    struct link *link = new_link(loop, conn);
    if (link == NULL) {
        krc_conn_failed(conn, false, "out of memory");
        return;
    }
    snprintf(link->lookup.host, sizeof link->lookup.host, "%s", conn->host);
    link->lookup.port = conn->port;
    link->has_lookup = krc_loop_work(loop, look_up, on_lookup, link, &error) >= 0;
    if (!link->has_lookup)
        krc_conn_failed(conn, false, "cannot resolve the host name: %s", error.message);
}

/* ---- Bytes ---------------------------------------------------------------------------------- */

static void on_space(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct link *link = handle->data;
    uint8_t *bytes = NULL;
    size_t len = 0;
    (void)suggested;
    if (link->tls.tls != NULL) {
        bytes = link->loop->cipher;
        len = CIPHER_BYTES;
    } else if (link->conn != NULL) {
        krc_conn_space(link->conn, &bytes, &len);
    }
    *buffer = uv_buf_init((char *)bytes, len > UINT32_MAX ? UINT32_MAX : (unsigned)len);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buffer)
{
    struct link *link = stream->data;
    if (link->conn == NULL || n == 0)
        return;
    link->loop->cluster->link.now_ms = krc_loop_now_ms();
    if (n < 0) {
        krc_socket_ended(link->conn, &link->tls, n == UV_EOF ? NULL : uv_strerror((int)n));
    } else if (link->tls.tls != NULL) {
        krc_tls_link_received(&link->tls, (const uint8_t *)buffer->base, (size_t)n);
    } else {
        krc_conn_received(link->conn, (size_t)n);
    }
}

static void send_raw(void *arg, const uint8_t *bytes, size_t len);

static void begin_tls(struct link *link)
{
    struct krc_loop *loop = link->loop;
    if (loop->cipher == NULL)
        loop->cipher = malloc(CIPHER_BYTES);
    link->tls = (struct krc_tls_link){.conn = &link->conn, .send = send_raw, .arg = link};
    if (loop->cipher == NULL)
        krc_conn_failed(link->conn, false, "out of memory for TLS");
    else
        krc_tls_link_begin(&link->tls, loop->tls);
}

static void on_connect(uv_connect_t *request, int status)
{
    struct link *link = request->data;
    struct krc_conn *conn = link->conn;
    if (conn == NULL)
        return;
    link->loop->cluster->link.now_ms = krc_loop_now_ms();
    if (status == 0)
        status = uv_read_start((uv_stream_t *)&link->tcp, on_space, on_read);
    if (status != 0)
        krc_conn_failed(conn, status == UV_ECONNREFUSED, "cannot connect: %s", uv_strerror(status));
    else if (link->loop->tls != NULL) {
        conn->was_reached = true;
        begin_tls(link);
    } else
        krc_conn_connected(conn);
}

static void on_closed(uv_handle_t *handle)
{
    struct link *link = handle->data;
    link->has_tcp = false;
    free_link(link);
}

static void close_link(void *io, struct krc_conn *conn)
{
    struct link *link = conn->io;
    conn->io = NULL;
    if (link == NULL)
        return;
    link->conn = NULL;
    krc_login_cancel(((struct krc_loop *)io)->login, conn);
    if (link->has_tcp)
        uv_close((uv_handle_t *)&link->tcp, on_closed);
    else
        free_link(link);
}

/* Each address is tried with a new socket. */
static void connect_to(void *io, struct krc_conn *conn, const struct krc_address *address)
{
    struct krc_loop *loop = io;
    close_link(io, conn);
    struct link *link = new_link(loop, conn);
    krc_socket_reserve_standard();
    int rc = link == NULL ? UV_ENOMEM : uv_tcp_init(loop->uv, &link->tcp);
    if (rc == 0) {
        link->has_tcp = true;
        uv_tcp_nodelay(&link->tcp, 1);
        rc = uv_tcp_connect(&link->connect, &link->tcp,
                            (const struct sockaddr *)(const void *)address->bytes, on_connect);
    }
    if (rc == 0 && loop->send_bytes > 0)
        uv_send_buffer_size((uv_handle_t *)&link->tcp, &loop->send_bytes);
    if (rc == 0 && loop->receive_bytes > 0)
        uv_recv_buffer_size((uv_handle_t *)&link->tcp, &loop->receive_bytes);
    if (rc != 0)
        krc_conn_failed(conn, false, "cannot connect: %s", uv_strerror(rc));
}

struct rest {
    uv_write_t request;
    struct link *link;
    size_t len;
    char bytes[];
};

static void on_written(uv_write_t *request, int status)
{
    struct rest *rest = request->data;
    struct krc_conn *conn = rest->link->conn;
    krc_wipe(rest->bytes, rest->len); /* it may hold a password */
    free(rest);
    if (status != 0 && conn != NULL)
        krc_conn_failed(conn, false, "connection lost: %s", uv_strerror(status));
}

/* After bytes could not be sent: makes reading report the end of the connection. */
static void give_up(struct link *link)
{
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)&link->tcp, &fd) == 0)
        shutdown(fd, SHUT_RD);
}

/* How much the socket accepts at once. */
static size_t send_now(struct link *link, const uint8_t *bytes, size_t len)
{
    uv_os_fd_t fd;
    if (uv_stream_get_write_queue_size((uv_stream_t *)&link->tcp) > 0 ||
        uv_fileno((uv_handle_t *)&link->tcp, &fd) != 0)
        return 0;
    return krc_socket_send(fd, bytes, len);
}

/* Keeps what the socket does not accept at once.  libuv calls on_written before on_closed. */
static void send_raw(void *arg, const uint8_t *bytes, size_t len)
{
    struct link *link = arg;
    size_t sent = send_now(link, bytes, len);
    if (sent == len)
        return;
    struct rest *rest = malloc(sizeof *rest + len - sent);
    if (rest == NULL) {
        give_up(link);
        return;
    }
    rest->link = link;
    rest->len = len - sent;
    rest->request.data = rest;
    memcpy(rest->bytes, bytes + sent, rest->len);
    uv_buf_t buffer = uv_buf_init(rest->bytes, (unsigned)rest->len);
    if (uv_write(&rest->request, (uv_stream_t *)&link->tcp, &buffer, 1, on_written) != 0) {
        free(rest);
        give_up(link);
    }
}

static void send_bytes(void *io, struct krc_conn *conn, const uint8_t *bytes, size_t len)
{
    struct link *link = conn->io;
    (void)io;
    if (link->tls.tls == NULL)
        send_raw(link, bytes, len);
    else if (!krc_tls_link_send(&link->tls, bytes, len))
        give_up(link);
}

/* ---- Turns ---------------------------------------------------------------------------------- */

/* After a pause, responses that have arrived meanwhile are read before any request times out.  The
 * caller may be waiting for one of them. */
void krc_loop_iterate(struct krc_loop *loop, int64_t deadline_ms, bool for_records)
{
    if (krc_loop_is_overdue(loop)) {
        uv_run(loop->uv, UV_RUN_NOWAIT);
        deadline_ms = 0;
    }
    int64_t next_ms = prepare_wait(loop);
    bool ready = for_records && krc_fetch_first_ready(&loop->cluster->fetching) != NULL;
    bool waits = !ready && deadline_ms > loop->cluster->link.now_ms;
    set_timer(loop, krc_sooner(next_ms, deadline_ms));
    uv_run(loop->uv, waits ? UV_RUN_ONCE : UV_RUN_NOWAIT);
    tick(loop);
}

/* For a wait of the application's. */
static void arm_timer(struct krc_loop *loop)
{
    set_timer(loop, krc_loop_is_overdue(loop) ? 0 : prepare_wait(loop));
}

int krc_loop_descriptor(struct krc_loop *loop, int *timeout_ms)
{
    arm_timer(loop);
    *timeout_ms = uv_backend_timeout(loop->uv); /* 0 while new sockets are not watched yet */
    return uv_backend_fd(loop->uv);
}

static void on_idle(uv_idle_t *idle)
{
    (void)idle; /* an active idle handle keeps the loop from waiting */
}

static void on_prepare(uv_prepare_t *prepare)
{
    struct krc_loop *loop = prepare->data;
    if (!loop->closing)
        arm_timer(loop);
}

static void on_check(uv_check_t *check)
{
    struct krc_loop *loop = check->data;
    if (loop->closing)
        return;
    tick(loop);
    if (loop->iterate(loop->arg))
        uv_idle_start(&loop->idle, on_idle);
    else
        uv_idle_stop(&loop->idle);
}

void krc_loop_wake(struct krc_loop *loop)
{
    uv_async_send(&loop->async);
}

/* ---- Work in other threads ------------------------------------------------------------------ */

int krc_loop_work(struct krc_loop *loop, void (*work)(void *arg), void (*done)(void *arg),
                  void *arg, krc_error *error)
{
    return krc_work_begin(loop->uv, work, done, arg, error);
}

static void run_login(void *arg)
{
    krc_login_run(((struct krc_loop *)arg)->login);
}

static void end_login(void *arg)
{
    struct krc_loop *loop = arg;
    loop->cluster->link.now_ms = krc_loop_now_ms();
    krc_login_end(loop->login);
    loop->logins--;
    end_if_over(loop);
}

static void begin_login(struct krc_loop *loop)
{
    krc_error error;
    while (krc_login_begin(loop->login))
        if (krc_loop_work(loop, run_login, end_login, loop, &error) < 0)
            krc_login_fail(loop->login, &error);
        else
            loop->logins++;
}

static void want_token(void *io, struct krc_conn *conn)
{
    (void)conn;
    begin_login(io);
}

static void forget_token(void *io, uint64_t id)
{
    krc_login_refused(((struct krc_loop *)io)->login, id);
}

const struct krc_io_ops krc_loop_io = {.resolve = resolve,
                                       .connect = connect_to,
                                       .send = send_bytes,
                                       .close = close_link,
                                       .token = want_token,
                                       .refused = forget_token};

/* ---- Begin and end -------------------------------------------------------------------------- */

static int init_handles(struct krc_loop *loop)
{
    uv_loop_t *uv = loop->uv;
    int rc = uv_async_init(uv, &loop->async, NULL);
    if (rc != 0)
        return rc;
    uv_timer_init(uv, &loop->timer);
    uv_prepare_init(uv, &loop->prepare);
    uv_check_init(uv, &loop->check);
    uv_idle_init(uv, &loop->idle);
    loop->handles = 5;
    loop->timer.data = loop->async.data = loop->prepare.data = loop;
    loop->check.data = loop->idle.data = loop;
    if (loop->iterate != NULL) {
        uv_prepare_start(&loop->prepare, on_prepare);
        uv_check_start(&loop->check, on_check);
    }
    return 0;
}

int krc_loop_open(struct krc_loop **out, struct uv_loop_s *uv, struct krc_cluster *cluster,
                  bool (*iterate)(void *arg), void *arg, krc_error *error)
{
    struct krc_loop *loop = calloc(1, sizeof *loop);
    if (loop == NULL)
        return krc_fail_nomem(error, sizeof *loop);
    loop->cluster = cluster;
    loop->iterate = iterate;
    loop->arg = arg;
    loop->uv = uv != NULL ? uv : &loop->own;
    loop->send_bytes = loop->receive_bytes = -1;
    krc_socket_reserve_standard();
    int rc = uv != NULL ? 0 : uv_loop_init(&loop->own);
    if (rc == 0) {
        rc = init_handles(loop);
        if (rc != 0 && uv == NULL)
            uv_loop_close(&loop->own);
    }
    if (rc != 0) {
        free(loop);
        return krc_fail(error, rc == UV_ENOMEM ? KRC_E_NOMEM : KRC_E_IO,
                        "cannot create an event loop: %s", uv_strerror(rc));
    }
    *out = loop;
    return KRC_OK;
}

void krc_loop_configure(struct krc_loop *loop, struct krc_tls_context *tls, struct krc_login *login,
                        int64_t send_bytes, int64_t receive_bytes)
{
    loop->tls = tls;
    loop->login = login;
    loop->send_bytes = (int)send_bytes;
    loop->receive_bytes = (int)receive_bytes;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct krc_loop *loop = handle->data;
    loop->handles--;
    end_if_over(loop);
}

void krc_loop_close(struct krc_loop *loop, void (*closed)(void *arg), void *arg)
{
    loop->closing = true;
    loop->closed = closed;
    loop->closed_arg = arg;
    krc_login_cancel(loop->login, NULL);
    uv_handle_t *const handles[] = {(uv_handle_t *)&loop->timer, (uv_handle_t *)&loop->async,
                                    (uv_handle_t *)&loop->prepare, (uv_handle_t *)&loop->check,
                                    (uv_handle_t *)&loop->idle};
    for (size_t i = 0; i < sizeof handles / sizeof *handles; i++)
        uv_close(handles[i], on_handle_closed);
    if (loop->uv != &loop->own)
        return;
    uv_run(loop->uv, UV_RUN_DEFAULT); /* until all handles and links are closed */
    uv_loop_close(loop->uv);
    closed(arg);
    free(loop->cipher);
    free(loop);
}
