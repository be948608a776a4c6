/*
 * Fetches from tiered storage, in virtual time: how many remote reads they take, how large they get, and
 * what they cost other partitions.  Each batch has one record.
 */
#include <string.h>

#include "base/bytes.h"
#include "tests/support/reader.h"
#include "tests/support/run.h"

enum { KB = 1 << 10, MB = 1 << 20, BATCH = 64 * KB, READ_MS = 100, LIVE = READERS - 1 };

static struct world_topic *topic;
static int64_t written, largest_response, largest_partition, most_held;

static void measure(enum krc_api_name api, void *response)
{
    const struct krc_fetch_response *r = response;
    int64_t sum = 0;
    for (int32_t t = 0; api == KRC_API_FETCH && t < r->topic_count; t++) {
        int64_t len = (int64_t)r->topics[t].partitions->records.len;
        largest_partition = krc_greatest(largest_partition, len);
        sum += len;
    }
    largest_response = krc_greatest(largest_response, sum);
    most_held = krc_greatest(most_held, (int64_t)sim.cluster.link.frames->held + sum);
}

static void begin(void)
{
    open_readers();
    topic = world_topic("t", READERS);
    written = largest_response = largest_partition = most_held = 0;
    world.edit = measure;
    world.reserves_for_remote = true;
    world.remote = (struct world_remote){READ_MS, .deadline_ms = 500, .threads = 10, .queue = 100};
    sim.is_quiet = true;
    sim.settings.fetch_grown_bytes = 6 * MB;
    sim.settings.partition_grows = true;
}

static void append_batches(struct world_partition *p, int bytes)
{
    static const uint8_t value[BATCH - 100];
    const struct build_record record = {.value = {value, sizeof value}};
    for (int i = 0; i < bytes / BATCH; i++, p->end++, written++)
        build_batch(&p->log, &(struct build_batch){p->end, .records = &record, .count = 1});
}

static void read_backlog(int partitions, int bytes_each)
{
    for (int i = 0; i < partitions; i++) {
        struct world_partition *p = &topic->partitions[i];
        append_batches(p, bytes_each);
        p->local_start = p->end;
        read_from("t", i, 0);
    }
}

/* Returns how long that took. */
static int64_t read_all(void)
{
    int64_t from_ms = sim.now_ms;
    while (readers.records < written && sim.now_ms - from_ms < 120000)
        sim_run(10);
    ck_assert_int_eq(readers.records, written);
    return sim.now_ms - from_ms;
}

START_TEST(one_partition_takes_few_large_reads)
{
    read_backlog(1, 40 * MB);
    read_all();
    ck_assert_int_le(world.remote.reads, 6);
    ck_assert_int_le(largest_response, 12 * MB);
}
END_TEST

START_TEST(quiet_partitions_share_a_fetch)
{
    read_backlog(READERS, BATCH);
    ck_assert_int_lt(read_all(), 3 * READ_MS);
}
END_TEST

START_TEST(a_broker_that_reads_one_partition_at_a_time_gets_large_reads)
{
    world.reserves_for_remote = false;
    read_backlog(4, 8 * MB);
    read_all();
    ck_assert_int_le(world.remote.reads, 10);
}
END_TEST

START_TEST(local_records_follow_without_a_long_poll)
{
    sim.settings.fetch_max_wait_ms = 1500;
    sim.settings.partition_grows = false;
    read_from("t", LIVE, 0);
    read_backlog(1, 60 * MB);
    topic->partitions[0].local_start /= 2;
    while (readers.records < topic->partitions[0].local_start)
        sim_run(10);
    ck_assert_int_lt(read_all(), 400);
    /* Each response is now slow, and shows a backlog, so krc asks again where the local log starts. */
    for (int i = 0; i < 5; i++) {
        sim_run(1100);
        append_batches(&topic->partitions[0], 3 * MB);
        ck_assert_int_lt(read_all(), 100);
    }
}
END_TEST

static void check_live_partition(int64_t within_ms)
{
    struct reader *live = read_from("t", LIVE, 0);
    read_backlog(4, MB);
    world.remote.read_ms = 700;
    sim_run(2000);
    for (int i = 1; i <= 20; i++, written++) {
        put_plain(&topic->partitions[LIVE], 1);
        sim_run(within_ms);
        ck_assert_int_eq(reader_position(live), i);
        sim_run(700);
    }
    ck_assert_ptr_nonnull(strstr(sim.noted, "remote.fetch.max.wait.ms"));
    world.remote.read_ms = READ_MS;
    read_all();
}

START_TEST(a_live_partition_does_not_wait_for_remote_reads)
{
    check_live_partition(10);
}
END_TEST

START_TEST(on_a_single_connection_it_waits_for_one_read)
{
    sim.settings.fetch_connections_max = 1;
    check_live_partition(600);
    ck_assert_int_le(sim_connections(), 2);
}
END_TEST

START_TEST(a_broker_may_refuse_the_connection)
{
    sim.connections_most = 2;
    read_backlog(2, 4 * MB);
    read_all();
}
END_TEST

START_TEST(reads_stay_below_the_deadline)
{
    world.remote.bytes_per_ms = 8 * KB;
    read_backlog(1, 32 * MB);
    read_all();
    ck_assert_int_eq(world.remote.dropped, 0);
    ck_assert_int_gt(largest_response, 2 * MB);
}
END_TEST

START_TEST(they_shrink_below_the_usual_size_if_the_store_slows_down)
{
    read_backlog(1, 24 * MB);
    sim_run(7 * READ_MS / 2);
    world.remote.bytes_per_ms = KB;
    read_all();
    ck_assert_int_gt(world.remote.dropped, 0);
    ck_assert_int_lt(world.remote.dropped, world.remote.reads / 5);
}
END_TEST

START_TEST(the_limits_of_the_user_hold)
{
    sim.settings.fetch_grown_bytes = 0;
    sim.settings.fetch_max_bytes = 2 * MB;
    read_backlog(4, 4 * MB);
    read_all();
    ck_assert_int_le(largest_response, 2 * MB);
}
END_TEST

START_TEST(a_limit_for_partitions_alone_takes_effect)
{
    sim.settings.partition_grows = false;
    sim.settings.partition_max_bytes = 3 * MB;
    read_backlog(2, 12 * MB);
    read_all();
    ck_assert_int_eq(largest_partition, 3 * MB);
    ck_assert_int_eq(largest_response, 6 * MB);
}
END_TEST

START_TEST(a_reader_that_stops_holds_no_more_than_its_buffer)
{
    sim.settings.buffered_max_bytes = 6 * MB;
    read_backlog(1, 24 * MB);
    sim_run(5 * READ_MS);
    readers.list[0].is_held = true;
    sim_run(3000);
    ck_assert_int_gt(largest_response, MB);
    ck_assert_int_le(most_held, 6 * MB);
}
END_TEST

START_TEST(a_busy_broker_gets_one_question_and_the_usual_fetches)
{
    read_backlog(1, 24 * MB);
    topic->partitions[0].local_start = 0;
    while (sim.requests[KRC_API_FETCH] == 0)
        sim_run(1);
    sim.delay_ms = READ_MS;
    read_all();
    ck_assert_int_le(largest_response, 2 * MB);
    ck_assert_int_eq(sim.requests[KRC_API_LIST_OFFSETS], 1);
    ck_assert_int_le(sim_connections(), 2);
}
END_TEST

static void disturb(unsigned *seed)
{
    int index = rand_r(seed) % READERS;
    struct world_partition *p = &topic->partitions[index];
    switch (rand_r(seed) % 7) {
    case 0:
        world.remote.read_ms = 20 + rand_r(seed) % 700;
        world.remote.is_down = rand_r(seed) % 4 == 0;
        break;
    case 1:
        world.remote.threads = 1 + rand_r(seed) % 10;
        world.remote.queue = rand_r(seed) % 8;
        break;
    case 2:
        world_lead(p, 3 - p->leader);
        p->local_start = rand_r(seed) % p->end;
        break;
    case 3:
        sim_fate(KRC_API_FETCH, rand_r(seed) % 2 ? SIM_CUT : SIM_LOST, 1);
        sim_run(2000);
        sim.fate_count = 0;
        break;
    default:
        put_txn(p, 1, 2);
        put_abort(p, 1);
        put_txn(p, 1, 3);
        put_commit(p, 1);
        written += 3;
        p->local_start = p->end - rand_r(seed) % 8;
    }
}

START_TEST(every_record_arrives_once_whatever_the_store_does)
{
    for (unsigned round = 0; round < 20; round++) {
        unsigned seed = round;
        world.reserves_for_remote = round % 4 > 0;
        read_backlog(READERS, 2 * BATCH);
        for (int step = 0; step < 60; step++) {
            disturb(&seed);
            sim_run(rand_r(&seed) % 300);
        }
        world.remote.is_down = false;
        world.remote.read_ms = READ_MS;
        read_all();
        sim_run(10000);
        for (int i = 0; i < READERS; i++)
            ck_assert_int_eq(reader_position(&readers.list[i]), topic->partitions[i].end);
        ck_assert_int_eq(readers.records, written);
        close_readers();
        begin();
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        one_partition_takes_few_large_reads,
        quiet_partitions_share_a_fetch,
        a_broker_that_reads_one_partition_at_a_time_gets_large_reads,
        a_live_partition_does_not_wait_for_remote_reads,
        local_records_follow_without_a_long_poll,
        on_a_single_connection_it_waits_for_one_read,
        a_broker_may_refuse_the_connection,
        reads_stay_below_the_deadline,
        they_shrink_below_the_usual_size_if_the_store_slows_down,
        the_limits_of_the_user_hold,
        a_limit_for_partitions_alone_takes_effect,
        a_reader_that_stops_holds_no_more_than_its_buffer,
        a_busy_broker_gets_one_question_and_the_usual_fetches,
        every_record_arrives_once_whatever_the_store_does,
    };
    return run_tests("remote storage", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
