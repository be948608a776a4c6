/*
 * Reading until a time (KRC_UNTIL_TIME) in the past or the future.  The cluster's clock begins at
 * 1000 here.
 */
#include <string.h>

#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_partition *p;

static void begin(void)
{
    open_readers();
    p = &world_topic("t", 2)->partitions[0];
    put(p, (struct build_batch){.max_timestamp = 500}, 5);
}

START_TEST(the_clock_passes_it)
{
    read_to("t", 0, 0, KRC_UNTIL_TIME(5000));
    sim_run(500);
    check_handed_out("records 0-4\n"
                     "caught up 5\n");
    put(p, (struct build_batch){.max_timestamp = 1600}, 5);
    sim_run(500);
    check_handed_out("records 5-9\n"
                     "caught up 10\n");
    sim_run(2500);
    check_handed_out("");
    sim_run(1000);
    check_handed_out("end 10\n");
}
END_TEST

/* krc sends one request, and then waits, too. */
START_TEST(no_requests_before_that_time)
{
    read_to("t", 0, 0, KRC_UNTIL_TIME(30000));
    sim_run(20000);
    ck_assert_int_eq(sim.requests[KRC_API_LIST_OFFSETS], 1);
    sim_run(10000);
    check_handed_out("records 0-4\n"
                     "caught up 5\n"
                     "end 5\n");
}
END_TEST

START_TEST(a_record_of_that_time_arrives)
{
    read_to("t", 0, 0, KRC_UNTIL_TIME(900000));
    sim_run(500);
    put(p, (struct build_batch){.max_timestamp = 899999}, 5);
    put(p, (struct build_batch){.base_timestamp = 900000, .max_timestamp = 900000}, 5);
    sim_run(500);
    check_handed_out("records 0-4\n"
                     "caught up 5\n"
                     "records 5-9\n"
                     "caught up 10\n"
                     "end 10\n");
}
END_TEST

START_TEST(a_record_of_that_time_is_there)
{
    put(p, (struct build_batch){.max_timestamp = 900000}, 5);
    read_to("t", 0, 0, KRC_UNTIL_TIME(900000));
    sim_run(500);
    check_handed_out("records 0-4\n"
                     "caught up 5\n"
                     "end 5\n");
}
END_TEST

START_TEST(the_time_has_passed_already)
{
    put(p, (struct build_batch){.max_timestamp = 700}, 5);
    read_to("t", 0, 0, KRC_UNTIL_TIME(900));
    read_to("t", 1, 0, KRC_UNTIL_TIME(600));
    sim_run(500);
    ck_assert_ptr_nonnull(strstr(sim.trace, "records 5-9\n"));
    ck_assert_ptr_nonnull(strstr(sim.trace, "end 10\n"));
    ck_assert_ptr_nonnull(strstr(sim.trace, "t-1 end 0\n"));
}
END_TEST

/* krc does not wait for a transaction that is open then. */
START_TEST(a_transaction_is_open_then)
{
    reader_set("window.wait.ms", "0");
    struct reader *r = read_to("t", 0, 0, KRC_UNTIL_TIME(3000));
    sim_run(500);
    put(p, (struct build_batch){.max_timestamp = 1500, .transactional = true, .producer_id = 1}, 5);
    sim_run(3000);
    check_handed_out("records 0-4\n"
                     "caught up 5\n"
                     "note of t\n"
                     "end 5\n");
    ck_assert_ptr_nonnull(strstr(sim.noted, "open transaction at offset 5 hides"));
    ck_assert_int_eq(r->tracker.source->ops->undecided(r->tracker.source), 5);
}
END_TEST

START_TEST(the_wait_for_a_transaction_has_a_limit)
{
    sim.is_quiet = true;
    put(p, (struct build_batch){.max_timestamp = 500, .transactional = true, .producer_id = 1}, 5);
    struct reader *r = read_to("t", 0, 0, KRC_UNTIL_TIME(900));
    sim_run(59000);
    ck_assert(!r->is_done);
    sim_run(2000);
    ck_assert(r->is_done);
    ck_assert_ptr_nonnull(strstr(sim.noted, "were not read"));
    ck_assert_int_lt(sim.requests[KRC_API_LIST_OFFSETS], 620);
}
END_TEST

START_TEST(the_leader_changes_meanwhile)
{
    read_to("t", 0, 0, KRC_UNTIL_TIME(5000));
    sim_run(500);
    world_lead(p, 2);
    sim_run(500);
    put(p, (struct build_batch){.max_timestamp = 2000, .leader_epoch = 1}, 5);
    sim_run(5000);
    ck_assert_ptr_nonnull(strstr(sim.trace, "records 5-9\n"));
    ck_assert_ptr_nonnull(strstr(sim.trace, "end 10\n"));
}
END_TEST

/* A fetch at the end would be a long poll, and a broker answers in order. */
START_TEST(the_next_read_does_not_wait_behind_the_end)
{
    put_plain(&world.topics[0].partitions[1], 3);
    struct reader *first = read_to("t", 0, 0, 5);
    first->is_held = true;
    struct krc_item item = {.type = KRC_ITEM_WAIT};
    while (item.type != KRC_ITEM_RECORDS) { /* the application keeps the last batch for a while */
        sim_run(50);
        ck_assert_int_ge(krc_tracker_next(&first->tracker, &readers.scratch, &item, NULL), 0);
    }
    sim_run(50);
    read_to("t", 1, 0, 3);
    sim_run(50);
    ck_assert_ptr_nonnull(strstr(sim.trace, "t-1 end 3\n"));
    ck_assert_int_eq(sim.requests[KRC_API_FETCH], 2);
}
END_TEST

/* ---- The present end ------------------------------------------------------------------------ */

static void append_after_answer(enum krc_api_name api, void *response)
{
    (void)response;
    if (api == KRC_API_LIST_OFFSETS)
        put_plain(p, 1);
}

/* Neither request fails, the first one, or both. */
START_TEST(a_record_between_both_ends_is_no_open_transaction)
{
    for (int failures = 0; failures <= 2; failures++) {
        world.edit = append_after_answer;
        world_fail(KRC_API_LIST_OFFSETS, 0, KRC_KAFKA_OFFSET_NOT_AVAILABLE, failures);
        struct reader *r = read_to("t", 0, 0, KRC_PRESENT_END);
        while (r->fetch == NULL || r->fetch->wanted < 0)
            sim_run(1);
        ck_assert_int_ge(r->fetch->high_watermark, 5);
        ck_assert_int_lt(r->fetch->high_watermark, r->fetch->last_stable_offset);
        close_readers();
        begin();
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_record_between_both_ends_is_no_open_transaction,
        the_clock_passes_it,
        no_requests_before_that_time,
        a_record_of_that_time_arrives,
        a_record_of_that_time_is_there,
        the_time_has_passed_already,
        a_transaction_is_open_then,
        the_wait_for_a_transaction_has_a_limit,
        the_leader_changes_meanwhile,
        the_next_read_does_not_wait_behind_the_end,
    };
    return run_tests("until", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
