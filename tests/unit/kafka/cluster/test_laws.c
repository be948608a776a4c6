/*
 * The ..._check functions of the cluster's structs: each rule is broken here on purpose.  All other
 * tests run these checks, too, except in release builds.
 */
#include "kafka/cluster/cluster.h"
#include "kafka/cluster/fetch/session.h"
#include "kafka/cluster/membership/assigned.h"
#include "tests/support/run.h"

static void nothing(void)
{
}

START_TEST(of_a_connection)
{
    struct krc_conn conn = {0};
    struct krc_inflight sent = {0};
    struct krc_address address = {0};
    ck_assert_ptr_null(krc_conn_check(&conn));
    conn.in_flight = 1;
    ck_assert_str_eq(krc_conn_check(&conn), "the requests in flight are those in the list");
    conn.first = &sent;
    ck_assert_str_eq(krc_conn_check(&conn), "a closed connection awaits nothing");
    conn.state = KRC_CONN_READY;
    ck_assert_ptr_null(krc_conn_check(&conn));
    conn.addresses = &address;
    ck_assert_str_eq(krc_conn_check(&conn), "addresses are kept only while connecting");
    conn.addresses = NULL;
    conn.prefix_len = 5;
    ck_assert_str_eq(krc_conn_check(&conn), "the size of a response has four bytes");
}
END_TEST

START_TEST(of_a_fetch_session)
{
    struct krc_partition_fetch fetch = {0}, *members[] = {NULL, &fetch};
    struct krc_session session = {.members = members, .count = 2, .capacity = 2};
    fetch.session = &session;
    fetch.member_at = 1;
    ck_assert_ptr_null(krc_session_check(&session));
    fetch.member_at = 0;
    ck_assert_str_eq(krc_session_check(&session),
                     "a partition knows its session, and its place there");
    session.capacity = 1;
    ck_assert_str_eq(krc_session_check(&session), "a session has room for its partitions");
}
END_TEST

START_TEST(of_a_partition_that_is_fetched)
{
    struct krc_frame *frame = (struct krc_frame *)&frame; /* any pointer */
    struct krc_completed_fetch completed[] = {{.frame = frame, .begin = 0, .end = 5},
                                              {.frame = frame, .begin = 5, .end = 9}};
    struct krc_partition_fetch fetch = {
        .completed = completed, .completed_count = 2, .completed_capacity = 2};
    ck_assert_ptr_null(krc_fetch_check(&fetch));
    fetch.in_flight = true;
    ck_assert_str_eq(krc_fetch_check(&fetch), "only a session fetches");
    fetch.completed[1].begin = 4;
    ck_assert_str_eq(krc_fetch_check(&fetch), "completed fetches follow each other");
    fetch.completed[1].begin = 10;
    ck_assert_str_eq(krc_fetch_check(&fetch),
                     "a completed fetch has a response, and ends after it begins");
    fetch.completed_count = 3;
    ck_assert_str_eq(krc_fetch_check(&fetch), "a partition has room for its completed fetches");
}
END_TEST

START_TEST(of_a_request)
{
    struct krc_request request = {0};
    ck_assert_ptr_null(krc_request_check(&request));
    request.state = KRC_REQUEST_OPEN;
    ck_assert_str_eq(krc_request_check(&request),
                     "the open and the sent requests are those in the lists");
    request.state = KRC_REQUEST_SENT;
    ck_assert_str_eq(krc_request_check(&request), "only a request that was sent awaits an answer");
}
END_TEST

START_TEST(of_a_group_member)
{
    struct krc_topic topic = {0};
    struct krc_owned_partition owned[] = {
        {.topic = &topic, .partition = 1, .phase = KRC_PARTITION_OWNED},
        {.topic = &topic, .partition = 2, .phase = KRC_PARTITION_OWNED}};
    struct krc_membership member = {.state = KRC_MEMBER_STABLE, .owned = owned, .owned_count = 2};
    ck_assert_ptr_null(krc_member_check(&member));
    owned[1].partition = 1;
    ck_assert_str_eq(krc_member_check(&member),
                     "owned partitions are sorted, and each is there once");
    member.state = KRC_MEMBER_OUT;
    ck_assert_str_eq(krc_member_check(&member), "outside of the group, all partitions are lost");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {of_a_connection, of_a_fetch_session,
                                  of_a_partition_that_is_fetched, of_a_request, of_a_group_member};
    return run_tests("cluster: laws", tests, sizeof tests / sizeof *tests, nothing, nothing);
}
