/*
 * Host names with several addresses, keepalive, and responses that arrive slowly.
 */
#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "consumer/driver/socket.h"
#include "tests/support/online.h"

static struct sockaddr_in addresses[3];
static struct addrinfo found[3];
static atomic_int asked_family;

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): these replace the C library's */
int getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                struct addrinfo **out)
{
    (void)host;
    (void)port;
    asked_family = hints->ai_family;
    *out = found;
    return 0;
}

void freeaddrinfo(struct addrinfo *list)
{
    (void)list;
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */

static int bound_to(struct sockaddr_in *address)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)address, sizeof *address), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)address, &(socklen_t){sizeof *address}), 0);
    return fd;
}

/* The first address is silent, because its backlog is full; the second refuses; the third works. */
static void make_addresses(void)
{
    for (int i = 0; i < 3; i++) {
        addresses[i] =
            (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        found[i] = (struct addrinfo){.ai_addr = (struct sockaddr *)&addresses[i],
                                     .ai_addrlen = sizeof *addresses,
                                     .ai_next = i < 2 ? &found[i + 1] : NULL};
    }
    ck_assert_int_eq(listen(bound_to(&addresses[0]), 0), 0);
    ck_assert_int_eq(connect(socket(AF_INET, SOCK_STREAM, 0), found->ai_addr, found->ai_addrlen),
                     0);
    bound_to(&addresses[1]);
    addresses[2].sin_port = htons((uint16_t)strtol(strchr(serve_address(), ':') + 1, NULL, 10));
}

static void read_a_batch(void)
{
    put_plain(p0, 5);
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    take_batch(0, 0, 4);
}

START_TEST(a_dead_address_does_not_hold_the_others_up)
{
    make_addresses();
    set("bootstrap.servers", "broker.invalid:1");
    set("socket.connection.setup.timeout.ms", "600000");
    set("socket.connection.setup.timeout.max.ms", "600000");
    set("broker.address.family", "v4");
    read_a_batch();
    ck_assert_int_eq(asked_family, AF_INET);
}
END_TEST

static void *close_connections(void *listener)
{
    char request[256];
    for (int fd; (fd = accept(*(int *)listener, NULL, NULL)) >= 0; close(fd))
        (void)!read(fd, request, sizeof request);
    return NULL;
}

/* The first address is a load balancer without a back end. */
static int load_behind_balancer(bool has_broker)
{
    pthread_t thread;
    make_addresses();
    addresses[0].sin_port = 0;
    found[1].ai_next = has_broker ? &found[2] : NULL;
    int listener = bound_to(&addresses[0]);
    ck_assert_int_eq(listen(listener, 8), 0);
    ck_assert_int_eq(pthread_create(&thread, NULL, close_connections, &listener), 0);
    set("bootstrap.servers", "broker.invalid:1");
    open_consumer();
    int rc = krc_load_topics(handle, NULL, 0, &error);
    shutdown(listener, SHUT_RDWR);
    pthread_join(thread, NULL);
    return rc;
}

START_TEST(an_address_that_accepts_and_closes_is_passed_over)
{
    ck_assert_int_eq(load_behind_balancer(true), KRC_OK);
}
END_TEST

START_TEST(the_error_is_that_of_the_address_that_accepted)
{
    ck_assert_int_eq(load_behind_balancer(false), KRC_E_IO);
    check_says(error.message, "closed without a response");
}
END_TEST

START_TEST(the_winner_comes_first_next_time)
{
    const struct krc_address v6 = {{1}, 28}, one = {{2}, 16}, two = {{3}, 16}, other = {{4}, 16};
    const struct krc_address *won[] = {NULL, &other, &two, &other, &v6};
    const char *const orders[] = {"\1\2\3", "\2\1\3", "\3\1\2", "\3\1\2", "\1\2\3"};
    struct krc_winners winners = {.added = 0};
    for (int i = 0; i < 5; i++) {
        struct krc_lookup lookup = {.addresses = {v6, one, two}, .count = 3};
        if (won[i] != NULL)
            krc_winners_add(&winners, won[i]);
        krc_winners_first(&winners, &lookup);
        for (int at = 0; at < 3; at++)
            ck_assert_uint_eq(lookup.addresses[at].bytes[0], (uint8_t)orders[i][at]);
    }
}
END_TEST

static int option_of(int fd, int level, int name)
{
    int value = 0;
    return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) == 0 ? value : 0;
}

START_TEST(connections_are_kept_alive)
{
    int count = 0;
    read_a_batch();
    for (int fd = 3; fd < 200; fd++)
        count += option_of(fd, SOL_SOCKET, SO_KEEPALIVE) &&
                 option_of(fd, IPPROTO_TCP, TCP_KEEPIDLE) <= 60;
    ck_assert_int_gt(count, 0);
}
END_TEST

/* When a request with a timeout of 30 s fails, if bytes arrive at this rate for so long. */
static int64_t second_of_timeout(size_t bytes_per_second, int64_t seconds)
{
    struct krc_link link = {.settings.request_timeout_ms = 30000};
    struct krc_frame frame = {.chunk.len = 50 << 20};
    struct krc_inflight next = {.deadline_ms = 30000}, sent = {&next, .deadline_ms = 30000};
    struct krc_conn conn = {.link = &link, .frame = &frame, .first = &sent};
    for (link.now_ms = 1000; link.now_ms < sent.deadline_ms && link.now_ms <= seconds * 1000;
         link.now_ms += 1000)
        krc_conn_received(&conn, bytes_per_second);
    ck_assert_int_eq(next.deadline_ms, sent.deadline_ms);
    return sent.deadline_ms / 1000;
}

START_TEST(a_timeout_measures_silence)
{
    ck_assert_int_eq(second_of_timeout(125000, 300), 330);
    ck_assert_int_eq(second_of_timeout(8000, 300), 330);
    ck_assert_int_eq(second_of_timeout(100, 300), 30);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_dead_address_does_not_hold_the_others_up,
                                  an_address_that_accepts_and_closes_is_passed_over,
                                  the_error_is_that_of_the_address_that_accepted,
                                  the_winner_comes_first_next_time,
                                  connections_are_kept_alive,
                                  a_timeout_measures_silence};
    return run_tests("consumer/addresses", tests, sizeof tests / sizeof *tests, begin, end);
}
