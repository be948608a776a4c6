/* Resolves names, sets the low-water mark of sockets, and explains why a connection has ended. */
#include "consumer/driver/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    LEAST_MARK = 64 << 10, /* a smaller SO_RCVLOWAT would save no wake-up */
    MARK_MAX = 1 << 20,
    /* With TLS, SO_RCVLOWAT is smaller, so that krc decrypts while the broker encrypts. */
    TLS_MARK_MAX = 512 << 10,
    /* OpenSSL may already have buffered this much of the remaining response. */
    TLS_RECORD = 17 << 10,
    /* After this time, krc reads whatever has arrived, so that a slow broker does not seem
     * silent. */
    PATIENCE_MS = 20,
};

static int wanted_mark(const struct krc_conn *conn, bool has_tls)
{
    if (conn->frame == NULL || conn->link->now_ms >= conn->heard_ms + PATIENCE_MS)
        return 0;
    int64_t rest = (int64_t)(conn->frame->chunk.len - conn->frame_len);
    int64_t mark =
        has_tls ? krc_sooner(rest - TLS_RECORD, TLS_MARK_MAX) : krc_sooner(rest, MARK_MAX);
    return mark < LEAST_MARK ? 0 : (int)mark;
}

static bool set_mark(int fd, int mark)
{
    int bytes = mark > 0 ? mark : 1;
    if (setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof bytes) != 0)
        return false;
#ifdef TCP_QUICKACK
    /* Acknowledge at once, or the broker may wait for a delayed ACK while we wait for its bytes. */
    if (mark > 0)
        (void)setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &(int){1}, sizeof(int));
#endif
    return true;
}

int64_t krc_socket_set_low_water(int fd, int *mark, const struct krc_conn *conn, bool has_tls)
{
    int wanted = wanted_mark(conn, has_tls);
    if (wanted != *mark && set_mark(fd, wanted))
        *mark = wanted;
    return wanted > 0 ? conn->heard_ms + PATIENCE_MS : INT64_MAX;
}

void krc_socket_look_up(struct krc_lookup *lookup)
{
    static const int families[] = {
        [KRC_ANY_FAMILY] = AF_UNSPEC, [KRC_IPV4] = AF_INET, [KRC_IPV6] = AF_INET6};
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_family = families[lookup->family]},
                    *found;
    char port[16];
    snprintf(port, sizeof port, "%d", (int)lookup->port);
    int rc = getaddrinfo(lookup->host, port, &hints, &found);
    lookup->why = rc == 0 ? "it has no address" : gai_strerror(rc);
    lookup->count = 0;
    if (rc != 0)
        return;
    for (const struct addrinfo *a = found; a != NULL && lookup->count < KRC_ADDRESSES_MAX;
         a = a->ai_next) {
        struct krc_address *address = &lookup->addresses[lookup->count];
        if (a->ai_addrlen > sizeof address->bytes)
            continue;
        memcpy(address->bytes, a->ai_addr, address->len = a->ai_addrlen);
        lookup->count++;
    }
    freeaddrinfo(found);
}

void krc_winners_add(struct krc_winners *winners, const struct krc_address *address)
{
    winners->list[winners->added++ % KRC_WINNERS_KEPT] = *address;
}

static size_t rank_of_address(const struct krc_winners *winners, const struct krc_address *address)
{
    size_t rank = 0;
    for (size_t age = 0; age < winners->added && age < KRC_WINNERS_KEPT; age++) {
        const struct krc_address *won =
            &winners->list[(winners->added - 1 - age) % KRC_WINNERS_KEPT];
        if (won->len == address->len && memcmp(won->bytes, address->bytes, won->len) == 0)
            return 1 + KRC_WINNERS_KEPT - age;
        rank |= age == 0 && won->len == address->len;
    }
    return rank;
}

void krc_winners_first(const struct krc_winners *winners, struct krc_lookup *lookup)
{
    struct krc_address *list = lookup->addresses;
    size_t best = 0;
    for (size_t i = 1; i < lookup->count; i++)
        if (rank_of_address(winners, &list[i]) > rank_of_address(winners, &list[best]))
            best = i;
    struct krc_address first = list[best];
    memmove(list + 1, list, best * sizeof *list);
    list[0] = first;
}

/* The placeholders are opened read-only, so that writing to a closed standard output still
 * fails. */
void krc_socket_reserve_standard(void)
{
    for (int fd = 0; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDONLY) < 0)
            (void)open("/", O_RDONLY); /* the fallback for a file system without /dev */
}

size_t krc_socket_send(int fd, const uint8_t *bytes, size_t len)
{
    ssize_t n;
    do
        n = send(fd, bytes, len, MSG_NOSIGNAL);
    while (n < 0 && errno == EINTR);
    if (n >= 0 || errno == EAGAIN)
        return n >= 0 ? (size_t)n : 0;
    shutdown(fd, SHUT_RD); /* after ENOBUFS, for example, the connection is still open */
    return len;
}

size_t krc_socket_unacknowledged(int fd)
{
    int bytes = 0;
    return ioctl(fd, TIOCOUTQ, &bytes) == 0 ? (size_t)bytes : 0;
}

/* If no byte of the first response has arrived, the peer may be using another protocol. */
void krc_socket_ended(struct krc_conn *conn, const struct krc_tls_link *tls, const char *why)
{
    bool shakes_hands = tls->tls != NULL && !tls->is_connected;
    bool hearing = shakes_hands ? tls->has_received : krc_conn_has_partial_response(conn);
    bool refused = !hearing && (shakes_hands || conn->state == KRC_CONN_GREETING);
    if (why != NULL)
        krc_conn_failed(conn, refused, "connection lost: %s", why);
    else if (hearing)
        krc_conn_failed(conn, false, "the broker closed the connection during %s",
                        shakes_hands ? "the TLS handshake" : "a response");
    else if (shakes_hands)
        krc_conn_failed(conn, true,
                        "the broker closed the connection instead of a TLS handshake: this may be "
                        "a listener without TLS; check security.protocol");
    else if (refused)
        krc_conn_failed(conn, true,
                        "the connection was closed without a response: this is not a Kafka broker, "
                        "or the listener requires TLS");
    else
        krc_conn_failed(conn, false, "the broker closed the connection");
}
