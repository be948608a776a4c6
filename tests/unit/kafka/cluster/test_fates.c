/*
 * Brokers with wrong lists of aborted transactions: the marker decides.
 */
#include <string.h>

#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_partition *p;

static void begin(void)
{
    open_readers();
    p = &world_topic("t", 2)->partitions[0];
}

/* ---- Lists ----------------------------------------------------------------------------------- */

static void each_partition(void *response, void (*edit)(struct krc_fetch_partition *))
{
    struct krc_fetch_response *r = response;
    for (int32_t t = 0; t < r->topic_count; t++)
        for (int32_t i = 0; i < r->topics[t].partition_count; i++)
            edit(&r->topics[t].partitions[i]);
}

static void drop_list(struct krc_fetch_partition *partition)
{
    if (partition->aborted_count > 0)
        partition->aborted_count = 0;
}

/* The list is empty. */
static void name_none(enum krc_api_name api, void *response)
{
    if (api == KRC_API_FETCH)
        each_partition(response, drop_list);
}

static void drop_last(struct krc_fetch_partition *partition)
{
    if (partition->aborted_count > 1)
        partition->aborted_count = 1;
}

/* The list has only the first transaction. */
static void name_one(enum krc_api_name api, void *response)
{
    if (api == KRC_API_FETCH)
        each_partition(response, drop_last);
}

static struct krc_fetch_aborted stale = {.producer_id = 1, .first_offset = 0};

static void add_stale(struct krc_fetch_partition *partition)
{
    partition->aborted = &stale;
    partition->aborted_count = 1;
}

/* The list has a transaction of producer 1 whose marker was compacted away. */
static void name_another(enum krc_api_name api, void *response)
{
    if (api == KRC_API_FETCH)
        each_partition(response, add_stale);
}

/* ---- The marker is in the same response ------------------------------------------------------ */

START_TEST(an_abort_that_the_list_lacks)
{
    world.edit = name_one;
    put_txn(p, 1, 3);
    put_abort(p, 1);
    put_txn(p, 1, 3);
    put_abort(p, 1);
    put_txn(p, 1, 2);
    put_txn(p, 2, 2);
    put_commit(p, 1);
    put_commit(p, 2);
    read_from("t", 0, 0);
    sim_run(100);
    check_handed_out("passed 0-2 aborted\n"
                     "passed 3-3 control\n"
                     "passed 4-6 aborted\n"
                     "passed 7-7 control\n"
                     "records 8-9\n"
                     "records 10-11\n"
                     "passed 12-12 control\n"
                     "passed 13-13 control\n"
                     "note 0 14\n"
                     "caught up 14\n");
}
END_TEST

START_TEST(a_commit_that_the_list_calls_aborted)
{
    world.edit = name_another;
    put_txn(p, 1, 3);
    put_commit(p, 1);
    put_plain(p, 1);
    read_from("t", 0, 0);
    sim_run(100);
    check_handed_out("records 0-2\n"
                     "passed 3-3 control\n"
                     "records 4-4\n"
                     "caught up 5\n");
}
END_TEST

/* ---- The marker is in a later response ------------------------------------------------------- */

/* Each response has one batch; no batch is larger than the first. */
static void answer_by_batches(void)
{
    put_txn(p, 1, 5);
    sim.settings.partition_max_bytes = (int32_t)p->log.len;
}

/* The response with the marker is on its way when krc reads the first one. */
START_TEST(the_marker_is_in_the_next_answer)
{
    world.edit = name_none;
    answer_by_batches();
    put_abort(p, 1);
    put_plain(p, 1);
    read_from("t", 0, 0);
    sim_run(100);
    check_handed_out("passed 0-4 aborted\n"
                     "passed 5-5 control\n"
                     "records 6-6\n"
                     "note 0 7\n"
                     "caught up 7\n");
}
END_TEST

/* krc cannot wait for the marker; it reports the wrong delivery when the marker arrives. */
START_TEST(the_marker_is_far_away)
{
    world.edit = name_none;
    answer_by_batches();
    put_txn(p, 1, 5);
    put_txn(p, 1, 5);
    put_txn(p, 2, 5);
    put_abort(p, 1);
    put_commit(p, 2);
    read_from("t", 0, 0);
    sim_run(100);
    check_handed_out("records 0-4\n"
                     "records 5-9\n"
                     "records 10-14\n"
                     "records 15-19\n"
                     "misjudged 0 20\n"
                     "passed 20-20 control\n"
                     "passed 21-21 control\n"
                     "caught up 22\n");
}
END_TEST

/* The list is wrong; krc reports that when the marker arrives. */
START_TEST(a_commit_far_away_that_the_list_calls_aborted)
{
    world.edit = name_another;
    answer_by_batches();
    put_txn(p, 1, 5);
    put_txn(p, 1, 5);
    put_commit(p, 1);
    read_from("t", 0, 0);
    sim_run(100);
    ck_assert_int_eq(said("misjudged 0 15"), 1);
    ck_assert_int_eq(said("caught up 16"), 1);
}
END_TEST

/* The requested end is inside the transaction. */
START_TEST(the_marker_is_after_the_requested_end)
{
    world.edit = name_none;
    answer_by_batches();
    put_abort(p, 1);
    read_to("t", 0, 0, 5);
    sim_run(100);
    ck_assert_int_eq(said("records 0-4"), 0);
    ck_assert_int_eq(said("passed 0-4 aborted"), 1);
}
END_TEST

/* krc waits for a response that is lost or delayed: then it continues without it. */
START_TEST(the_next_answer_is_lost)
{
    answer_by_batches();
    put_txn(p, 1, 5);
    put_commit(p, 1);
    read_from("t", 0, 0);
    sim_run_until("Fetch n1 t-0@5");
    sim_down(1);
    sim_run(50);
    ck_assert_int_eq(said("records 0-4"), 1);
}
END_TEST

START_TEST(the_next_answer_is_an_error)
{
    answer_by_batches();
    put_txn(p, 1, 5);
    put_commit(p, 1);
    read_from("t", 0, 0);
    sim_run_until("Fetch n1 t-0@0");
    world_fail(KRC_API_FETCH, 0, KRC_KAFKA_KAFKA_STORAGE_ERROR, 3);
    sim_run(5000);
    check_handed_out("records 0-4\n"
                     "records 5-9\n"
                     "passed 10-10 control\n"
                     "caught up 11\n");
}
END_TEST

/* The next response never has all partitions: none of them may wait for ever. */
START_TEST(many_partitions_in_long_transactions)
{
    struct world_topic *topic = world_find(krc_bytes_of("t"));
    answer_by_batches();
    sim.settings.fetch_max_bytes = sim.settings.partition_max_bytes;
    for (int i = 0; i < 2; i++) {
        struct world_partition *q = &topic->partitions[i];
        for (int k = 0; k < 6; k++)
            put_txn(q, 1, 5);
        put_commit(q, 1);
        read_from("t", i, 0);
    }
    sim_run(5000);
    ck_assert_int_eq(said("caught up 36"), 1);
    ck_assert_int_eq(said("t-1 caught up 31"), 1);
}
END_TEST

/* After a seek or a corrupt marker, nothing is known, and nothing is reported. */
START_TEST(a_seek_over_the_marker)
{
    world.edit = name_none;
    answer_by_batches();
    put_txn(p, 1, 5);
    put_txn(p, 1, 5);
    put_abort(p, 1);
    put_plain(p, 1);
    struct reader *r = read_from("t", 0, 0);
    sim_run_until("records 0-4");
    reader_seek(r, 16);
    sim_run(100);
    ck_assert_int_eq(said("misjudged"), 0);
    ck_assert_int_eq(said("records 16-16"), 1);
}
END_TEST

static void name_once(enum krc_api_name api, void *response)
{
    (void)response;
    if (api == KRC_API_FETCH)
        world.edit = name_none;
}

START_TEST(only_the_first_list_has_the_abort)
{
    world.edit = name_once;
    answer_by_batches();
    put_txn(p, 1, 5);
    put_txn(p, 1, 5);
    put_abort(p, 1);
    read_from("t", 0, 0);
    sim_run(100);
    ck_assert_int_eq(said("caught up 16"), 1);
    ck_assert_int_eq(readers.records, 0);
}
END_TEST

static void name_once_and_delete(enum krc_api_name api, void *response)
{
    name_once(api, response);
    if (api == KRC_API_FETCH)
        p->start = 5;
}

START_TEST(retention_reaches_the_position_in_an_aborted_transaction)
{
    world.edit = name_once_and_delete;
    answer_by_batches();
    for (int i = 0; i < 4; i++)
        put_txn(p, 1, 5);
    put_abort(p, 1);
    read_from("t", 0, 0);
    sim_run(100);
    ck_assert_int_eq(said("caught up 26"), 1);
    ck_assert_int_eq(readers.records, 0);
}
END_TEST

START_TEST(a_misjudged_transaction_at_a_huge_offset)
{
    world.edit = name_none;
    sim.settings.fetch_max_bytes = sim.settings.partition_max_bytes = 1;
    p->start = p->end = INT64_C(5000000000000000000);
    for (int i = 0; i < 6; i++)
        put_txn(p, 1, 1);
    put_abort(p, 1);
    read_from("t", 0, p->start);
    sim_run(100);
    ck_assert_msg(said("misjudged 5000000000000000000 ") == 1, "%s", sim.trace);
}
END_TEST

static void name_another_once(enum krc_api_name api, void *response)
{
    name_another(api, response);
    name_once(api, response);
}

START_TEST(a_lost_abort_marker_does_not_hide_the_next_transaction)
{
    world.edit = name_another_once;
    answer_by_batches();
    put_hole(p, 1);
    for (int i = 0; i < 3; i++)
        put_txn(p, 1, 4);
    put_commit(p, 1);
    read_from("t", 0, 0);
    sim_run(100);
    ck_assert_int_eq(readers.records, 12);
}
END_TEST

/* The new leader has deleted what krc has read, so its epochs do not show the divergence. */
START_TEST(an_abort_of_another_log_does_not_hide_a_transaction)
{
    answer_by_batches();
    put_txn(p, 2, 5);
    put_abort(p, 1);
    read_from("t", 0, 0);
    sim_run(100);
    ck_assert_int_eq(said("passed 0-4 aborted"), 1);
    world_truncate(p, 0);
    world_lead(p, 2);
    put_plain(p, 5);
    world_delete(p, 5);
    for (int i = 0; i < 3; i++)
        put_txn(p, 1, 4);
    put_commit(p, 1);
    sim_run(5000);
    ck_assert_msg(readers.records == 12 && said("misjudged") == 0, "%s", sim.trace);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        an_abort_that_the_list_lacks,
        a_commit_that_the_list_calls_aborted,
        the_marker_is_in_the_next_answer,
        the_marker_is_far_away,
        a_commit_far_away_that_the_list_calls_aborted,
        the_marker_is_after_the_requested_end,
        the_next_answer_is_lost,
        the_next_answer_is_an_error,
        many_partitions_in_long_transactions,
        a_seek_over_the_marker,
        only_the_first_list_has_the_abort,
        retention_reaches_the_position_in_an_aborted_transaction,
        a_misjudged_transaction_at_a_huge_offset,
        a_lost_abort_marker_does_not_hide_the_next_transaction,
        an_abort_of_another_log_does_not_hide_a_transaction,
    };
    return run_tests("fates", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
