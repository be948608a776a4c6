/*
 * Looks names up, connects, reads and writes.  The addresses of a name race, as in RFC 8305.
 */
#include "consumer/driver/tcp.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "base/system.h"
#include "consumer/driver/login.h"
#include "consumer/driver/work.h"

enum {
    CIPHER_BYTES = 128 << 10,
    HEAD_START_MS = 250, /* the time that an address gets before the next is tried in parallel */
    KEEPALIVE_S = 45,    /* NATs and load balancers forget idle connections, some after a minute */
};

/*
 * The socket of a connection.  It lives until libuv has closed it, which may be after the
 * connection was closed.
 */
struct tcp_link {
    uv_tcp_t tcp;
    struct krc_lookup lookup; /* belongs to the lookup thread while `has_lookup` */
    uv_connect_t connect;
    struct krc_loop *loop;
    struct krc_conn *conn; /* NULL: the connection is closed */
    struct krc_tls_link tls;
    struct tcp_link *rival; /* an earlier attempt to connect, which is still under way; or NULL */
    /* The address that is being connected to, which points into the connection's list. */
    const struct krc_address *address;
    /* When to try the next address in parallel, or INT64_MAX once this socket has connected. */
    int64_t race_ms;
    size_t unacknowledged;  /* bytes sent, and not known to be acknowledged */
    int64_t upload_look_ms; /* when to ask the socket again for its unacknowledged bytes */
    int low_water;
    bool has_tcp, has_lookup;
};

/* ---- Names ---------------------------------------------------------------------------------- */

static void free_link(struct tcp_link *link)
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
    krc_socket_look_up(&((struct tcp_link *)link)->lookup);
}

static void on_lookup(void *arg)
{
    struct tcp_link *link = arg;
    struct krc_conn *conn = link->conn;
    link->has_lookup = false;
    if (conn == NULL) {
        free_link(link);
        return;
    }
    link->loop->cluster->link.now_ms = krc_uv_now_ms();
    krc_winners_first(&link->loop->winners, &link->lookup);
    if (link->lookup.count > 0)
        krc_conn_resolved(conn, link->lookup.addresses, link->lookup.count);
    else
        krc_conn_failed(conn, true, "cannot resolve the host name: %s", link->lookup.why);
}

/* Parses the host as an IP address, which needs no lookup.  Returns false for a name. */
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

static struct tcp_link *new_link(struct krc_loop *loop, struct krc_conn *conn)
{
    struct tcp_link *link = calloc(1, sizeof *link);
    if (link == NULL)
        return NULL;
    link->loop = loop;
    link->conn = conn;
    link->connect.data = link->tcp.data = link;
    link->rival = conn->io;
    conn->io = link;
    loop->links++;
    return link;
}

void krc_tcp_resolve(void *io, struct krc_conn *conn)
{
    struct krc_loop *loop = io;
    struct krc_address address;
    krc_error error;
    if (is_number(conn, &address)) {
        krc_conn_resolved(conn, &address, 1);
        return;
    }
    struct tcp_link *link = new_link(loop, conn);
    if (link == NULL) {
        krc_conn_failed(conn, false, "out of memory");
        return;
    }
    KRC_TRACE_CONN(conn, event, KRC_TRACE_BROKER, "resolving the host name");
    snprintf(link->lookup.host, sizeof link->lookup.host, "%s", conn->host);
    link->lookup.port = conn->port;
    link->lookup.family = conn->link->settings.address_family;
    link->has_lookup = krc_thread_job_start(loop->uv, look_up, on_lookup, link, &error) >= 0;
    if (!link->has_lookup)
        krc_conn_failed(conn, false, "cannot resolve the host name: %s", error.message);
}

static void trace_address(const struct krc_conn *conn, const char *what,
                          const struct krc_address *address)
{
    const void *bytes = address->bytes;
    char name[INET6_ADDRSTRLEN] = "";
    if (conn->link->trace_ops == NULL)
        return;
    if (address->len == sizeof(struct sockaddr_in))
        uv_ip4_name(bytes, name, sizeof name);
    else
        uv_ip6_name(bytes, name, sizeof name);
    KRC_TRACE_CONN(conn, event, KRC_TRACE_BROKER, "%s %s", what, name);
}

/* ---- Bytes ---------------------------------------------------------------------------------- */

static void on_space(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct tcp_link *link = handle->data;
    uint8_t *bytes = NULL;
    size_t len = 0;
    (void)suggested;
    if (link->tls.tls != NULL) {
        bytes = link->loop->cipher;
        len = CIPHER_BYTES;
    } else if (link->conn != NULL && link->conn->frame != NULL) {
        krc_conn_space(link->conn, &bytes, &len);
    }
    /* Avoid a small buffer, because libuv makes another read call whenever a buffer is filled. */
    if (len < sizeof link->loop->head) {
        bytes = link->loop->head;
        len = sizeof link->loop->head;
    }
    *buffer = uv_buf_init((char *)bytes, len > UINT32_MAX ? UINT32_MAX : (unsigned)len);
}

/* Copies received bytes to the connection.  Any response among them may close the connection. */
static void pass_on(struct tcp_link *link, const uint8_t *bytes, size_t len)
{
    for (size_t at = 0, room; at < len && link->conn != NULL; at += room) {
        uint8_t *space;
        krc_conn_space(link->conn, &space, &room);
        room = room < len - at ? room : len - at;
        memcpy(space, bytes + at, room);
        krc_conn_received(link->conn, room);
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buffer)
{
    struct tcp_link *link = stream->data;
    if (link->conn == NULL || n == 0)
        return;
    link->loop->cluster->link.now_ms = krc_uv_now_ms();
    if (n < 0) {
        krc_socket_ended(link->conn, &link->tls, n == UV_EOF ? NULL : uv_strerror((int)n));
    } else if (link->tls.tls != NULL) {
        krc_tls_link_received(&link->tls, (const uint8_t *)buffer->base, (size_t)n);
    } else if ((uint8_t *)buffer->base == link->loop->head) {
        pass_on(link, link->loop->head, (size_t)n);
    } else {
        krc_conn_received(link->conn, (size_t)n);
    }
}

static void send_raw(void *arg, const uint8_t *bytes, size_t len);

static void begin_tls(struct tcp_link *link)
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

static void on_closed(uv_handle_t *handle)
{
    struct tcp_link *link = handle->data;
    link->has_tcp = false;
    free_link(link);
}

static void drop_link(struct krc_conn *conn, struct tcp_link *link)
{
    struct tcp_link *first = conn->io, **at = &first;
    while (*at != link)
        at = &(*at)->rival;
    *at = link->rival;
    conn->io = first;
    link->conn = NULL;
    if (link->has_tcp)
        uv_close((uv_handle_t *)&link->tcp, on_closed);
    else
        free_link(link);
}

void krc_tcp_close(void *io, struct krc_conn *conn)
{
    if (conn->io != NULL)
        krc_login_cancel(((struct krc_loop *)io)->login, conn);
    while (conn->io != NULL)
        drop_link(conn, conn->io);
}

/*
 * Ends a failed attempt.  The connection fails only if no other attempt is left.  `link` may be
 * NULL.
 */
static void fail_attempt(struct krc_conn *conn, struct tcp_link *link, bool refused, int status)
{
    if (link != NULL && (link != conn->io || link->rival != NULL))
        drop_link(conn, link);
    else
        krc_conn_failed(conn, refused, "cannot connect: %s", uv_strerror(status));
}

static void win_race(struct krc_conn *conn, struct tcp_link *link)
{
    while (conn->io != link || link->rival != NULL)
        drop_link(conn, conn->io != link ? conn->io : link->rival);
    link->race_ms = INT64_MAX;
    /* Remember the address, so that the next one is tried if the handshake fails. */
    conn->address_at = (size_t)(link->address - conn->addresses);
    if (conn->address_at > 0)
        krc_winners_add(&link->loop->winners, link->address);
    uv_tcp_keepalive(&link->tcp, 1, KEEPALIVE_S);
}

static void on_connect(uv_connect_t *request, int status)
{
    struct tcp_link *link = request->data;
    struct krc_conn *conn = link->conn;
    if (conn == NULL)
        return;
    link->loop->cluster->link.now_ms = krc_uv_now_ms();
    if (status == 0)
        status = uv_read_start((uv_stream_t *)&link->tcp, on_space, on_read);
    if (status != 0) {
        fail_attempt(conn, link, status == UV_ECONNREFUSED, status);
        return;
    }
    win_race(conn, link);
    trace_address(conn, "connected to", link->address);
    if (link->loop->tls != NULL) {
        conn->was_reached = true;
        begin_tls(link);
    } else
        krc_conn_connected(conn);
}

/* Each address is tried with a new socket. */
static void try_address(struct krc_loop *loop, struct krc_conn *conn,
                        const struct krc_address *address)
{
    struct tcp_link *link = new_link(loop, conn);
    trace_address(conn, "connecting to", address);
    krc_socket_reserve_standard();
    int rc = link == NULL ? UV_ENOMEM : uv_tcp_init(loop->uv, &link->tcp);
    if (rc == 0) {
        link->has_tcp = true;
        link->address = address;
        link->race_ms = conn->link->now_ms + HEAD_START_MS;
        uv_tcp_nodelay(&link->tcp, 1);
        rc = uv_tcp_connect(&link->connect, &link->tcp,
                            (const struct sockaddr *)(const void *)address->bytes, on_connect);
    }
    if (rc == 0 && loop->send_bytes > 0)
        uv_send_buffer_size((uv_handle_t *)&link->tcp, &loop->send_bytes);
    if (rc == 0 && loop->receive_bytes > 0)
        uv_recv_buffer_size((uv_handle_t *)&link->tcp, &loop->receive_bytes);
    if (rc != 0)
        fail_attempt(conn, link, false, rc);
}

void krc_tcp_connect(void *io, struct krc_conn *conn, const struct krc_address *address)
{
    krc_tcp_close(io, conn);
    try_address(io, conn, address);
}

struct rest {
    uv_write_t request;
    struct tcp_link *link;
    size_t len;
    char bytes[];
};

static void on_written(uv_write_t *request, int status)
{
    struct rest *rest = request->data;
    struct krc_conn *conn = rest->link->conn;
    krc_wipe(rest->bytes, rest->len); /* the sent bytes may contain a password */
    free(rest);
    if (status != 0 && conn != NULL)
        krc_conn_failed(conn, false, "connection lost: %s", uv_strerror(status));
}

/* After bytes could not be sent: makes reading report the end of the connection. */
static void give_up(struct tcp_link *link)
{
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)&link->tcp, &fd) == 0)
        shutdown(fd, SHUT_RD);
}

/* Sends without blocking, and returns how many bytes the socket has accepted. */
static size_t send_now(struct tcp_link *link, const uint8_t *bytes, size_t len)
{
    uv_os_fd_t fd;
    if (uv_stream_get_write_queue_size((uv_stream_t *)&link->tcp) > 0 ||
        uv_fileno((uv_handle_t *)&link->tcp, &fd) != 0)
        return 0;
    return krc_socket_send(fd, bytes, len);
}

/*
 * Sends bytes, and queues what the socket does not accept at once.  libuv calls on_written before
 * on_closed.
 */
static void send_raw(void *arg, const uint8_t *bytes, size_t len)
{
    struct tcp_link *link = arg;
    size_t sent = send_now(link, bytes, len);
    link->unacknowledged += len;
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
        krc_wipe(rest->bytes, rest->len);
        free(rest);
        give_up(link);
    }
}

void krc_tcp_send(void *io, struct krc_conn *conn, const uint8_t *bytes, size_t len)
{
    struct tcp_link *link = conn->io;
    (void)io;
    if (link->tls.tls == NULL)
        send_raw(link, bytes, len);
    else if (!krc_tls_link_send(&link->tls, bytes, len))
        give_up(link);
}

/*
 * Checks the progress of a large upload, for which there is no event.  Returns when to check again.
 */
static int64_t watch_upload(struct tcp_link *link, int fd)
{
    enum { LARGE_UPLOAD = 16 << 10, UPLOAD_LOOK_MS = 250 };
    int64_t now_ms = link->conn->link->now_ms;
    if (link->unacknowledged < LARGE_UPLOAD)
        return INT64_MAX;
    if (now_ms < link->upload_look_ms)
        return link->upload_look_ms;
    size_t left = link->tcp.write_queue_size + krc_socket_unacknowledged(fd);
    if (left < link->unacknowledged)
        krc_conn_uploaded(link->conn, link->unacknowledged - left);
    link->unacknowledged = left;
    return link->upload_look_ms = now_ms + UPLOAD_LOOK_MS;
}

int64_t krc_tcp_prepare_wait(struct krc_conn *conn)
{
    struct tcp_link *link = conn->io;
    uv_os_fd_t fd;
    if (link == NULL || !link->has_tcp || uv_fileno((uv_handle_t *)&link->tcp, &fd) != 0)
        return INT64_MAX;
    if (link->race_ms == INT64_MAX || conn->address_at + 1 >= conn->address_count)
        return krc_sooner(
            watch_upload(link, fd),
            krc_socket_set_low_water(fd, &link->low_water, conn, link->loop->tls != NULL));
    if (conn->link->now_ms < link->race_ms)
        return link->race_ms;
    try_address(link->loop, conn, &conn->addresses[++conn->address_at]);
    return conn->link->now_ms;
}
