/*
 * Several connections to a broker whose send buffer limits each: when they open and close, and that
 * every record arrives once, whatever happens meanwhile.
 */
#include <string.h>

#include "kafka/cluster/fetch/lanes.h"
#include "kafka/security/sasl.h"
#include "tests/support/reader.h"
#include "tests/support/run.h"

enum { PARTS = 6, BATCHES = 60, RECORDS = 100, END = BATCHES * RECORDS, ALL = PARTS * END };
enum { TRIP_MS = 20, BATCH_MS = 4 * TRIP_MS, SINGLE_MS = PARTS * BATCHES * BATCH_MS };
enum { USUAL = 2, MOST = 4, SPREAD = USUAL + MOST - 1 }; /* connections */

static struct world_topic *topic;
static int32_t batch; /* a little more than its size */

static void add_backlog(void)
{
    for (int i = 0; i < PARTS * BATCHES; i++)
        put_plain(&topic->partitions[i % PARTS], RECORDS);
}

static void begin(void)
{
    open_readers();
    topic = world_topic("t", PARTS + 1);
    add_backlog();
    batch = (int32_t)topic->partitions[0].log.len / BATCHES + 100;
    sim.is_quiet = true;
    sim.delay_ms = TRIP_MS - 1;
    sim.conn_rate = (size_t)batch / BATCH_MS;
    sim.settings.fetch_connections_max = MOST;
    sim.settings.fetch_max_bytes = sim.settings.partition_max_bytes = batch;
    sim.settings.fetch_grown_bytes = 6 * batch;
    sim.settings.partition_grows = true;
    sim.settings.buffered_max_bytes = 64 * (int64_t)batch;
}

static void start(int partitions)
{
    for (int i = 0; i < partitions; i++)
        read_from("t", i, 0);
}

static void start_spread(int partitions)
{
    start(partitions);
    sim_run(10 * BATCH_MS);
    ck_assert_int_eq(sim_connections(), SPREAD);
}

/* Returns how long that took. */
static int64_t run_to(int64_t records)
{
    int64_t from_ms = sim.now_ms;
    while (readers.records < records && sim.now_ms - from_ms < 10 * SINGLE_MS)
        sim_run(10);
    ck_assert_int_eq(readers.records, records);
    return sim.now_ms - from_ms;
}

static void check_never_spread(int partitions)
{
    start(partitions);
    run_to((int64_t)partitions * END);
    ck_assert_int_eq(sim.connect_count, USUAL);
}

/* ---- When ---- */

START_TEST(each_backlog_is_spread_until_it_is_read)
{
    start(PARTS);
    for (int round = 1; round <= 2; round++, add_backlog()) {
        ck_assert_int_lt(run_to(round * ALL), SINGLE_MS * 3 / 2 / MOST);
        ck_assert_int_eq(sim_connections(), SPREAD);
        sim_run(6000);
        ck_assert_int_eq(sim_connections(), USUAL);
    }
    ck_assert_int_eq(world.next_session_id - world.nodes[1].session.id, 1);
    ck_assert_str_eq(sim.noted, "");
}
END_TEST

START_TEST(also_with_the_limits_of_kafkas_clients)
{
    sim.settings.fetch_max_bytes = 50 * batch;
    sim.settings.fetch_min_bytes = 2 * batch;
    sim.settings.fetch_grown_bytes = 0;
    sim.settings.partition_grows = false;
    start(PARTS);
    ck_assert_int_lt(run_to(ALL), SINGLE_MS / 2);
}
END_TEST

START_TEST(not_with_a_maximum_of_one)
{
    sim.settings.fetch_connections_max = 1;
    check_never_spread(PARTS);
}
END_TEST

START_TEST(not_near_the_broker)
{
    sim.delay_ms = 0;
    check_never_spread(PARTS);
}
END_TEST

START_TEST(not_beyond_fetch_max_bytes)
{
    sim.settings.fetch_grown_bytes = 0;
    check_never_spread(PARTS);
}
END_TEST

START_TEST(not_if_large_batches_would_exceed_the_memory)
{
    sim.settings.fetch_max_bytes = batch / 10;
    sim.settings.buffered_max_bytes = 2 * (int64_t)batch;
    check_never_spread(PARTS);
}
END_TEST

START_TEST(not_for_a_small_backlog)
{
    for (int i = 0; i < 4; i++)
        read_to("t", i, 0, RECORDS);
    run_to(4 * RECORDS);
    ck_assert_int_eq(sim.connect_count, USUAL);
}
END_TEST

START_TEST(not_because_tcp_starts_slowly)
{
    start(PARTS);
    run_to(RECORDS);
    sim.conn_rate = 0;
    run_to(ALL);
    ck_assert_int_eq(sim.connect_count, USUAL);
}
END_TEST

START_TEST(a_narrow_link_is_tried_rarely)
{
    sim.link_rate = sim.conn_rate;
    sim.conn_rate = 0;
    start_spread(PARTS);
    sim_run(7000);
    ck_assert_int_eq(sim_connections(), USUAL);
    run_to(ALL);
    ck_assert_int_le(sim.connect_count,
                     USUAL + 3 * (MOST - 1)); /* after 0, 10 and 20 more seconds */
}
END_TEST

START_TEST(a_quota_ends_it)
{
    start_spread(PARTS);
    world.throttle_ms = 200;
    sim_run(500);
    world.throttle_ms = 0;
    sim_run(4000);
    ck_assert_int_eq(sim_connections(), USUAL);
    run_to(ALL);
    ck_assert_int_eq(sim.connect_count, SPREAD);
}
END_TEST

START_TEST(a_refusal_ends_it_silently_for_a_while)
{
    sim.connections_most = USUAL + 1;
    start(PARTS);
    sim_run(1000);
    ck_assert_int_eq(sim_connections(), USUAL);
    run_to(ALL);
    ck_assert_int_le(sim.connect_count, SPREAD);
    ck_assert_str_eq(sim.noted, "");
    sim.connections_most = 0;
    sim_run(60000);
    add_backlog();
    ck_assert_int_lt(run_to(2 * ALL), SINGLE_MS / 2);
}
END_TEST

START_TEST(they_make_room_for_a_connection_that_is_needed)
{
    sim.connections_most = SPREAD;
    start_spread(PARTS);
    struct krc_node *node = krc_node_find(&sim.cluster.nodes, 1);
    for (int ms = 0; krc_node_conn(node, KRC_FOR_GROUP) == NULL; ms++, sim_run(1))
        ck_assert_int_lt(ms, 1000);
    run_to(ALL);
}
END_TEST

START_TEST(connections_that_hang_hold_nothing_up)
{
    read_from("t", PARTS, 0);
    sim_run(1000);
    sim_host("n1", "hangs");
    start(PARTS);
    ck_assert_int_lt(run_to(ALL), 2 * SINGLE_MS);
    ck_assert_int_eq(sim.connect_count, SPREAD);
    ck_assert_str_eq(sim.noted, "");
}
END_TEST

START_TEST(a_single_partition_gets_one_note)
{
    enum { MORE = 5000 };
    for (int i = 0; i < MORE; i++)
        put_plain(&topic->partitions[0], RECORDS);
    sim.delay_ms = 99;
    sim.conn_rate = 1000;
    sim.settings.fetch_max_bytes = sim.settings.partition_max_bytes = 1 << 20;
    sim.settings.buffered_max_bytes = 64 << 20;
    start(1);
    sim_run(4000);
    ck_assert_ptr_nonnull(strstr(sim.noted, "socket.send.buffer.bytes"));
    sim.noted[0] = '\0';
    run_to(END + MORE * RECORDS);
    ck_assert_str_eq(sim.noted, "");
    ck_assert_int_eq(sim.connect_count, USUAL);
}
END_TEST

/* ---- Meanwhile ---- */

START_TEST(an_idle_partition_gets_its_records)
{
    start_spread(PARTS + 1);
    put_plain(&topic->partitions[PARTS], RECORDS);
    sim_run(8 * BATCH_MS);
    ck_assert_int_eq(reader_position(&readers.list[PARTS]), RECORDS);
    ck_assert_int_lt(run_to(ALL + RECORDS), SINGLE_MS / 2);
}
END_TEST

START_TEST(a_seek_drops_what_is_on_any_connection)
{
    start_spread(PARTS);
    readers.records = 0;
    for (int i = 0; i < PARTS; i++)
        reader_seek(&readers.list[i], END - RECORDS);
    sim_run(3000);
    ck_assert_int_eq(readers.records, PARTS * RECORDS);
}
END_TEST

START_TEST(a_pause_closes_them)
{
    start_spread(PARTS);
    for (int i = 0; i < PARTS; i++)
        reader_pause(&readers.list[i], true);
    sim_run(4000);
    ck_assert_int_eq(sim_connections(), USUAL);
    for (int i = 0; i < PARTS; i++)
        reader_pause(&readers.list[i], false);
    ck_assert_int_lt(run_to(ALL), SINGLE_MS / 2);
}
END_TEST

START_TEST(leaders_move_and_sessions_are_evicted)
{
    start_spread(PARTS);
    for (int i = 0; i < PARTS; i++) {
        world_lead(&topic->partitions[i], 2);
        world.nodes[1].session = (struct world_session){0};
        sim_run(3 * BATCH_MS);
    }
    ck_assert_int_lt(run_to(ALL), SINGLE_MS / 2);
}
END_TEST

START_TEST(responses_are_lost)
{
    start_spread(PARTS);
    sim_fate(KRC_API_FETCH, SIM_CUT, 1);
    sim_fate(KRC_API_FETCH, SIM_HUGE, 1);
    sim_fate(KRC_API_FETCH, SIM_SILENT, 1);
    run_to(ALL);
    ck_assert_int_eq(sim.cluster.link.failures, 3);
}
END_TEST

static void require_sasl(int64_t lifetime_ms)
{
    static const struct krc_sasl_settings plain = {
        .mechanism = KRC_SASL_PLAIN, .username = "ann", .password = "secret"};
    world.sasl = (struct world_sasl){.mechanism = "PLAIN",
                                     .message = {(const uint8_t *)"\0ann\0secret", 11},
                                     .lifetime_ms = lifetime_ms};
    sim.settings.sasl = &plain;
}

START_TEST(each_renews_its_sasl_session)
{
    require_sasl(2000);
    start_spread(PARTS);
    ck_assert_int_lt(run_to(ALL), SINGLE_MS / 2);
    ck_assert_int_gt(sim.requests[KRC_API_SASL_AUTHENTICATE], 3 * SPREAD);
    ck_assert_int_eq(sim.connect_count, SPREAD);
}
END_TEST

START_TEST(a_password_that_has_changed_is_only_a_refusal)
{
    require_sasl(0);
    read_from("t", PARTS, 0);
    sim_run(1000);
    world.sasl.message.len--;
    start(PARTS);
    run_to(ALL);
    ck_assert_int_gt(sim.cluster.link.failures, 0);
    ck_assert_ptr_null(krc_cluster_auth_failed(&sim.cluster));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        each_backlog_is_spread_until_it_is_read,
        also_with_the_limits_of_kafkas_clients,
        not_with_a_maximum_of_one,
        not_near_the_broker,
        not_beyond_fetch_max_bytes,
        not_if_large_batches_would_exceed_the_memory,
        not_for_a_small_backlog,
        not_because_tcp_starts_slowly,
        a_narrow_link_is_tried_rarely,
        a_quota_ends_it,
        a_refusal_ends_it_silently_for_a_while,
        they_make_room_for_a_connection_that_is_needed,
        connections_that_hang_hold_nothing_up,
        a_single_partition_gets_one_note,
        an_idle_partition_gets_its_records,
        a_seek_drops_what_is_on_any_connection,
        a_pause_closes_them,
        leaders_move_and_sessions_are_evicted,
        responses_are_lost,
        each_renews_its_sasl_session,
        a_password_that_has_changed_is_only_a_refusal,
    };
    return run_tests("spread", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
