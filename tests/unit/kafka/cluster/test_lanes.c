/*
 * Several fetches in flight to a broker that is far away: how many round trips they save, and what
 * they must not cost.
 */
#include "kafka/cluster/fetch/lanes.h"
#include "tests/support/reader.h"
#include "tests/support/run.h"

enum { PARTS = 6, BATCHES = 60, RECORDS = 100, END = BATCHES * RECORDS, TRIP_MS = 60 };

static struct world_topic *topic;
static int32_t batch; /* a little more than its size */
static int most_in_flight;
static size_t most_held;

static int in_flight(void)
{
    return krc_lanes_total(krc_session_of(&sim.cluster.fetching, 1)).in_flight;
}

static void watch(enum krc_api_name api, void *body)
{
    (void)body;
    if (api == KRC_API_FETCH && in_flight() > most_in_flight)
        most_in_flight = in_flight();
}

static void begin(void)
{
    open_readers();
    topic = world_topic("t", PARTS + 1);
    for (int i = 0; i < PARTS * BATCHES; i++)
        put_plain(&topic->partitions[i % PARTS], RECORDS);
    batch = (int32_t)topic->partitions[0].log.len / BATCHES + 100;
    most_in_flight = 0;
    most_held = 0;
    world.edit = watch;
    sim.is_quiet = true;
    sim.delay_ms = TRIP_MS - 1;
    sim.settings.fetch_max_bytes = sim.settings.partition_max_bytes = batch;
    sim.settings.fetch_grown_bytes = 3 * batch;
    sim.settings.partition_grows = true;
    sim.settings.buffered_max_bytes = 42 * (int64_t)batch;
}

static void start(int partitions)
{
    for (int i = 0; i < partitions; i++)
        read_from("t", i, 0);
}

static void step(void)
{
    sim_run(1);
    if (sim.cluster.link.frames->held > most_held)
        most_held = sim.cluster.link.frames->held;
}

/* Returns how many round trips that took. */
static int64_t run_to(int64_t records)
{
    int64_t from_ms = sim.now_ms;
    for (int i = 0; i < 100000 && readers.records < records; i++)
        step();
    ck_assert_int_eq(readers.records, records);
    return (sim.now_ms - from_ms) / TRIP_MS;
}

static void fill_lanes(void)
{
    for (int i = 0; i < 100 * TRIP_MS && most_in_flight < KRC_LANES_MAX; i++)
        step();
    ck_assert_int_eq(in_flight(), KRC_LANES_MAX);
}

/* One response has 14 batches at most, so one lane would need 26 round trips after the start. */
START_TEST(they_save_round_trips)
{
    start(PARTS);
    ck_assert_int_le(run_to(PARTS * END), 19);
    ck_assert_int_eq(most_in_flight, KRC_LANES_MAX);
    ck_assert_int_eq(world.next_session_id - world.nodes[1].session.id, 1);
    ck_assert_int_eq(sim.connect_count, 2);
}
END_TEST

START_TEST(a_reader_that_has_caught_up_has_one)
{
    start(PARTS);
    run_to(PARTS * END);
    sim_run(2000);
    most_in_flight = 0;
    for (int i = 0; i < PARTS; i++) {
        put_plain(&topic->partitions[i], RECORDS);
        ck_assert_int_le(run_to(PARTS * END + (i + 1) * RECORDS), 1);
    }
    ck_assert_int_eq(most_in_flight, 1);
}
END_TEST

static void check_one_lane(int partitions)
{
    start(partitions);
    run_to((int64_t)partitions * END);
    ck_assert_int_eq(most_in_flight, 1);
}

START_TEST(one_partition_has_one)
{
    check_one_lane(1);
}
END_TEST

START_TEST(a_broker_nearby_has_one)
{
    sim.delay_ms = 0;
    check_one_lane(PARTS);
}
END_TEST

START_TEST(a_limit_that_is_set_means_one)
{
    sim.settings.fetch_grown_bytes = 0;
    sim.settings.fetch_max_bytes = 6 * batch;
    check_one_lane(PARTS);
}
END_TEST

START_TEST(fetch_min_bytes_means_one)
{
    sim.settings.fetch_min_bytes = 2;
    check_one_lane(PARTS);
}
END_TEST

START_TEST(an_idle_partition_neither_waits_nor_delays_the_others)
{
    start(PARTS + 1);
    fill_lanes();
    put_plain(&topic->partitions[PARTS], RECORDS);
    sim_run(2 * TRIP_MS);
    ck_assert_int_eq(reader_position(&readers.list[PARTS]), RECORDS);
    ck_assert_int_le(run_to(PARTS * END + RECORDS), 10);
}
END_TEST

START_TEST(they_stay_within_buffered_max_bytes)
{
    start(PARTS);
    fill_lanes();
    for (int i = 0; i < PARTS; i++)
        readers.list[i].is_held = true;
    for (int i = 0; i < 10 * TRIP_MS; i++)
        step();
    ck_assert_int_eq(in_flight(), 0);
    ck_assert_int_gt(most_held, sim.settings.buffered_max_bytes * 3 / 4);
    ck_assert_int_le(most_held, sim.settings.buffered_max_bytes);
    for (int i = 0; i < PARTS; i++)
        reader_pause(&readers.list[i], false);
    run_to(PARTS * END);
}
END_TEST

START_TEST(a_seek_drops_what_is_in_any_lane)
{
    start(PARTS);
    fill_lanes();
    readers.records = 0;
    for (int i = 0; i < PARTS; i++)
        reader_seek(&readers.list[i], END - RECORDS);
    sim_run(2000);
    ck_assert_int_eq(readers.records, PARTS * RECORDS);
}
END_TEST

/* Each lane has one partition, and all lose their request. */
START_TEST(a_large_response_is_not_blamed_on_another_lane)
{
    start(PARTS);
    fill_lanes();
    sim_fate(KRC_API_FETCH, SIM_HUGE, 1);
    run_to(PARTS * END);
    ck_assert_int_eq(sim.cluster.link.failures, 1);
}
END_TEST

START_TEST(a_probe_waits_for_the_lanes_and_gets_its_turn)
{
    topic->cleanup = "compact";
    put_hole(&topic->partitions[PARTS], 5);
    start(PARTS + 1);
    run_to(PARTS * END);
    ck_assert_int_gt(most_in_flight, 1);
    sim_run(10000);
    ck_assert_int_eq(reader_position(&readers.list[PARTS]), 5);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        they_save_round_trips,
        a_reader_that_has_caught_up_has_one,
        one_partition_has_one,
        a_broker_nearby_has_one,
        a_limit_that_is_set_means_one,
        fetch_min_bytes_means_one,
        an_idle_partition_neither_waits_nor_delays_the_others,
        they_stay_within_buffered_max_bytes,
        a_seek_drops_what_is_in_any_lane,
        a_large_response_is_not_blamed_on_another_lane,
        a_probe_waits_for_the_lanes_and_gets_its_turn,
    };
    return run_tests("lanes", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
