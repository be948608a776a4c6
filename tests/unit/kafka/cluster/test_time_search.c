/*
 * What a search for a time costs, and how it meets trouble.  tests/unit/python/test_times.py compares
 * its results with a plain scan.  The clock begins at 1000, and the time that is sought is 500.
 */
#include <string.h>

#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_partition *p;

static void put_at(int64_t time_ms, int64_t producer, int32_t count)
{
    put(p,
        (struct build_batch){.base_timestamp = time_ms,
                             .max_timestamp = time_ms,
                             .transactional = producer != 0,
                             .producer_id = producer},
        count);
}

/* The broker finds offset 0.  Returns the right one. */
static int64_t put_misleading(int old_batches)
{
    put_at(900, 1, 1);
    put_abort(p, 1);
    for (int i = 0; i < old_batches; i++)
        put_at(100, 0, 10);
    put_at(900, 0, 1);
    return p->end - 1;
}

static struct reader *read_from_time(int32_t partition)
{
    return read_from("t", partition, KRC_STORED);
}

static void begin(void)
{
    open_readers();
    p = world_topic("t", 8)->partitions;
    reader_set("auto.offset.reset", "by_duration:PT0.5S");
    sim.settings.partition_max_bytes = 1000;
}

START_TEST(all_partitions_usually_take_one_fetch)
{
    for (int i = 0; i < 8; i++, p++) {
        put_at(100, 0, 5);
        put_at(900, 0, 5);
        read_to("t", i, 5, KRC_UNTIL_TIME(500));
    }
    sim_run(500);
    ck_assert_int_eq(said("end 5") + said("t-7 end 5"), 2);
    ck_assert_int_eq(sim.requests[KRC_API_FETCH], 1);
}
END_TEST

START_TEST(a_long_search_tells_of_its_progress_in_flat_memory)
{
    int64_t first = put_misleading(1000);
    size_t held_max = 0;
    sim.is_quiet = true;
    struct reader *r = read_from_time(0);
    sim.delay_ms = 20;
    for (int i = 0; i < 1000; i++) {
        sim_run(10);
        if (sim.cluster.link.frames->held > held_max)
            held_max = sim.cluster.link.frames->held;
    }
    ck_assert_int_eq(reader_position(r), first + 1);
    ck_assert_int_eq(readers.records, 1);
    ck_assert_ptr_nonnull(strstr(sim.noted, "searching for the time, now at offset"));
    ck_assert_uint_lt(held_max, p->log.len / 10);
}
END_TEST

START_TEST(an_end_is_found_while_reading)
{
    int64_t first = put_misleading(100);
    sim.is_quiet = true;
    struct reader *r = read_to("t", 0, 0, KRC_UNTIL_TIME(500));
    sim_run(2000);
    ck_assert(r->is_done);
    ck_assert_int_eq(reader_position(r), first);
    ck_assert_int_lt(sim.requests[KRC_API_FETCH], 35); /* reading takes 25 */
}
END_TEST

START_TEST(aborted_records_do_not_end_the_wait_for_a_time)
{
    struct reader *r = read_to("t", 0, 0, KRC_UNTIL_TIME(90000));
    sim_run(500);
    put_at(95000, 1, 2);
    put_abort(p, 1);
    sim_run(1000);
    put_at(2000, 0, 3);
    put_at(90000, 0, 1);
    sim_run(1000);
    ck_assert(r->is_done);
    ck_assert_int_eq(readers.records, 3);
}
END_TEST

START_TEST(without_the_right_to_read_the_broker_decides)
{
    put_misleading(2);
    world_fail(KRC_API_FETCH, 0, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 1);
    read_from_time(0);
    sim_run(500);
    ck_assert_int_eq(readers.records, 21);
    ck_assert_ptr_nonnull(strstr(sim.noted, "needs Read on the topic"));
}
END_TEST

START_TEST(a_search_outlives_errors_and_leaders)
{
    put_misleading(100);
    world_fail(KRC_API_FETCH, 0, KRC_KAFKA_NOT_LEADER_OR_FOLLOWER, 1);
    sim_fate(KRC_API_FETCH, SIM_CUT, 1);
    sim.delay_ms = 10;
    read_from_time(0);
    while (sim.requests[KRC_API_FETCH] < 8)
        sim_run(1);
    world_lead(p, 2);
    sim_run(5000);
    ck_assert_int_eq(readers.records, 1);
}
END_TEST

START_TEST(a_quota_only_delays_it)
{
    put_misleading(2);
    world.throttle_ms = 100;
    world.lists_when_throttled = true;
    read_from_time(0);
    sim_run(8000);
    world.throttle_ms = 0;
    sim_run(3000);
    ck_assert_int_eq(readers.records, 1);
}
END_TEST

START_TEST(it_waits_for_remote_storage)
{
    int64_t right = p->local_start = put_misleading(2);
    struct reader *r = read_from_time(0);
    sim.is_quiet = true;
    sim_run(20000);
    ck_assert_int_eq(reader_position(r), -1);
    p->is_remote_fast = true;
    sim_run(3000);
    ck_assert_int_eq(reader_position(r), right + 1);
    ck_assert_int_eq(readers.records, 1);
}
END_TEST

static void forget_records(enum krc_api_name api, void *response)
{
    struct krc_fetch_response *r = response;
    if (api == KRC_API_FETCH && r->topic_count > 0)
        r->topics->partitions->records.len = 0;
}

START_TEST(it_stops_where_the_broker_returns_nothing)
{
    put_misleading(2);
    world.edit = forget_records;
    struct reader *r = read_from_time(0);
    sim_run(5000);
    ck_assert_int_eq(reader_position(r), 0);
    ck_assert_ptr_nonnull(strstr(sim.noted, "stops at offset 0"));
}
END_TEST

static void forget_aborted(enum krc_api_name api, void *response)
{
    struct krc_fetch_response *r = response;
    if (api == KRC_API_FETCH && r->topic_count > 0)
        r->topics->partitions->aborted_count = 0;
}

START_TEST(a_marker_makes_up_for_the_brokers_list)
{
    put_misleading(2);
    world.edit = forget_aborted;
    read_from_time(0);
    sim_run(500);
    ck_assert_int_eq(readers.records, 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        all_partitions_usually_take_one_fetch,
        a_long_search_tells_of_its_progress_in_flat_memory,
        an_end_is_found_while_reading,
        aborted_records_do_not_end_the_wait_for_a_time,
        without_the_right_to_read_the_broker_decides,
        a_search_outlives_errors_and_leaders,
        a_quota_only_delays_it,
        it_waits_for_remote_storage,
        it_stops_where_the_broker_returns_nothing,
        a_marker_makes_up_for_the_brokers_list,
    };
    return run_tests("time search", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
