/*
 * Ending a hanging transaction of a cluster.
 */
#include "admin/transactions/transactions.h"
#include "tests/support/online.h"

static const struct krc_transaction hanging = {.producer_id = 7, .coordinator_epoch = -1};

/* Aborts the transaction of producer 7 in t-0. */
static int abort_it(void)
{
    put_txn(p0, 7, 3);
    ck_assert_int_eq(world_stable(p0), 0);
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), KRC_OK);
    return krc_abort_transaction(handle, "t", 0, &hanging, &error);
}

static int64_t stable(void)
{
    serve_lock();
    int64_t offset = world_stable(p0);
    serve_unlock();
    return offset;
}

START_TEST(a_hanging_transaction_is_aborted)
{
    ck_assert_msg(abort_it() == KRC_OK, "%s", error.message);
    ck_assert_int_eq(stable(), 4);
    ck_assert_int_eq(krc_abort_transaction(handle, "t", 9, &hanging, &error), KRC_E_NOT_FOUND);
}
END_TEST

START_TEST(the_broker_no_longer_has_the_partition)
{
    world_fail(KRC_API_WRITE_TXN_MARKERS, 0, KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION, 1);
    ck_assert_msg(abort_it() == KRC_OK, "%s", error.message);
    ck_assert_int_eq(stable(), 4);
    ck_assert_int_eq(serve_requests(KRC_API_WRITE_TXN_MARKERS), 2);
}
END_TEST

START_TEST(a_deleted_topic_is_not_waited_for)
{
    put_txn(p0, 7, 3);
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), KRC_OK);
    serve_lock();
    world.topics[0].error_code = KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    world_fail(KRC_API_WRITE_TXN_MARKERS, 0, KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION, INT32_MAX);
    serve_unlock();
    ck_assert_int_eq(krc_abort_transaction(handle, "t", 0, &hanging, &error), KRC_E_REFUSED);
    check_says(error.message, "UNKNOWN_TOPIC_OR_PARTITION");
}
END_TEST

/* The leader has written it, but its followers may not have: it is not sent again. */
static void answer_after_writing(int16_t code)
{
    world_fail(KRC_API_WRITE_TXN_MARKERS, 0, code, 1);
    ck_assert_int_eq(abort_it(), KRC_E_REFUSED);
    check_says(error.message, "it is not known whether it was aborted");
    ck_assert_int_eq(serve_requests(KRC_API_WRITE_TXN_MARKERS), 1);
}

START_TEST(the_leader_has_moved)
{
    answer_after_writing(KRC_KAFKA_NOT_LEADER_OR_FOLLOWER);
}
END_TEST

START_TEST(a_marker_without_enough_replicas)
{
    answer_after_writing(KRC_KAFKA_NOT_ENOUGH_REPLICAS_AFTER_APPEND);
}
END_TEST

START_TEST(a_marker_whose_replication_timed_out)
{
    answer_after_writing(KRC_KAFKA_REQUEST_TIMED_OUT);
}
END_TEST

START_TEST(no_permission_to_abort)
{
    world_fail(KRC_API_WRITE_TXN_MARKERS, 0, KRC_KAFKA_CLUSTER_AUTHORIZATION_FAILED, 1);
    ck_assert_int_eq(abort_it(), KRC_E_REFUSED);
    check_says(error.message, "t-0: cannot end the transaction");
    check_says(error.message, "grant ALTER on Cluster");
    ck_assert_int_eq(stable(), 0);
}
END_TEST

/* A second marker could abort the next transaction. */
START_TEST(no_answer_to_a_marker)
{
    set("default.api.timeout.ms", "500");
    serve_hold(KRC_API_WRITE_TXN_MARKERS);
    ck_assert_int_eq(abort_it(), KRC_E_TIMEOUT);
    check_says(error.message, "it is not known whether it was aborted");
    ck_assert_int_eq(serve_requests(KRC_API_WRITE_TXN_MARKERS), 1);
}
END_TEST

START_TEST(a_broker_without_markers)
{
    world_versions(KRC_API_WRITE_TXN_MARKERS, -1, -1);
    ck_assert_int_eq(abort_it(), KRC_E_UNSUPPORTED);
    check_says(error.message, "the broker is too old for WriteTxnMarkers");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_hanging_transaction_is_aborted,
        the_leader_has_moved,
        the_broker_no_longer_has_the_partition,
        a_deleted_topic_is_not_waited_for,
        no_permission_to_abort,
        no_answer_to_a_marker,
        a_broker_without_markers,
        a_marker_without_enough_replicas,
        a_marker_whose_replication_timed_out,
    };
    return run_tests("admin: aborted transactions", tests, sizeof tests / sizeof *tests, begin,
                     end);
}
