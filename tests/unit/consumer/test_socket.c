/*
 * The low-water mark of a socket: it must never hide the end of a response.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "consumer/driver/socket.h"
#include "tests/support/run.h"

static struct krc_link shared;
static struct krc_frame frame;
static struct krc_conn conn;
static int fd, mark;
static int64_t again_ms;

static void begin(void)
{
    shared.now_ms = 1000;
    frame.chunk.len = 300000;
    conn =
        (struct krc_conn){.link = &shared, .frame = &frame, .frame_len = 100000, .heard_ms = 1000};
    mark = 0;
    fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_ge(fd, 0);
}

static void end(void)
{
    close(fd);
}

static int low_water(bool has_tls)
{
    int bytes;
    socklen_t len = sizeof bytes;
    again_ms = krc_socket_set_low_water(fd, &mark, &conn, has_tls);
    ck_assert_int_eq(getsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &bytes, &len), 0);
    return bytes;
}

START_TEST(it_follows_the_rest_of_the_response)
{
    ck_assert_int_eq(low_water(false), 200000);
    conn.frame_len = 200000;
    ck_assert_int_eq(low_water(false), 100000);
    conn.frame = NULL;
    ck_assert_int_eq(low_water(false), 1);
    ck_assert_int_eq(again_ms, INT64_MAX);
}
END_TEST

START_TEST(part_of_a_tls_record_may_have_been_read)
{
    ck_assert_int_gt(low_water(true), 1);
    ck_assert_int_lt(low_water(true), 200000 - 16384);
    conn.frame_len = 299000;
    ck_assert_int_eq(low_water(true), 1);
}
END_TEST

START_TEST(a_slow_response_is_read_before_it_is_overdue)
{
    ck_assert_int_gt(low_water(false), 1);
    ck_assert_int_lt(again_ms, conn.heard_ms + KRC_CONN_PATIENCE_MS);
    shared.now_ms = again_ms;
    ck_assert_int_eq(low_water(false), 1);
    ck_assert_int_eq(again_ms, INT64_MAX);
}
END_TEST

START_TEST(acks_are_not_delayed_below_the_mark)
{
    int is_quick = 0;
    socklen_t len = sizeof is_quick;
    ck_assert_int_eq(setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &is_quick, len), 0);
    ck_assert_int_gt(low_water(false), 1);
    ck_assert_int_eq(getsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &is_quick, &len), 0);
    ck_assert(is_quick);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        it_follows_the_rest_of_the_response, part_of_a_tls_record_may_have_been_read,
        a_slow_response_is_read_before_it_is_overdue, acks_are_not_delayed_below_the_mark};
    return run_tests("socket", tests, sizeof tests / sizeof *tests, begin, end);
}
