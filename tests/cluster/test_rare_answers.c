/*
 * What Kafka's brokers do only now and then: in a race, with remote storage, after compaction, or
 * over a quota.
 */
#include <string.h>

#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_topic *topic;
static struct world_partition *p;

static void begin(void)
{
    open_readers();
    topic = world_topic("t", 1);
    p = &topic->partitions[0];
}

static void elect(int32_t node)
{
    world_lead(p, node);
    krc_metadata_refresh(&sim.cluster.metadata);
    sim_run(3000);
}

/* ---- Records beyond the end that their response reports -------------------------------------- */

START_TEST(the_end_moves_while_the_broker_reads)
{
    struct reader *r = read_from("t", 0, 0);
    sim_run(100);
    r->is_held = true; /* the application is busy */
    put_plain(p, 5);
    put_plain(p, 5);
    p->earlier_end = 5;
    sim_run(1500);
    r->is_held = false;
    krc_fetch_ready(r->fetch);
    sim_run(60000);
    ck_assert_str_eq(reader_account(r), "0-10: delivered 10");
}
END_TEST

START_TEST(the_end_moves_and_the_next_response_reaches_until)
{
    struct reader *r = read_to("t", 0, 0, 15);
    sim_run(100);
    r->is_held = true;
    put_plain(p, 5);
    put_plain(p, 5);
    p->earlier_end = 5;
    sim_run(20);
    put_plain(p, 5);
    sim_run(20);
    r->is_held = false;
    krc_fetch_ready(r->fetch);
    for (int i = 0; i < 10; i++) {
        put_plain(p, 1);
        sim_run(6000);
    }
    ck_assert_str_eq(reader_account(r), "0-15: delivered 15");
}
END_TEST

/* ---- Remote storage ------------------------------------------------------------------------- */

/* The topic was compacted before it was tiered. */
START_TEST(slow_remote_storage_is_no_compacted_tail)
{
    put(p, (struct build_batch){.last_delta = 4}, 3);
    put_plain(p, 5);
    put_plain(p, 5);
    sim.settings.partition_max_bytes = 1;
    struct reader *r = read_from("t", 0, 0);
    sim_run_until("records 0-2");
    p->local_start = 10;
    sim_run(2000);
    p->local_start = 0;
    sim_run(2000);
    ck_assert_msg(readers.records == 13, "%s\n%s", reader_account(r), sim.trace);
}
END_TEST

static void check_noted(const char *words)
{
    sim.is_quiet = true;
    read_from("t", 0, 0);
    sim_run(10000);
    ck_assert_int_eq(readers.records, 0);
    ck_assert_msg(strstr(sim.noted, words) != NULL, "\"%s\" is not \"%s\"", sim.noted, words);
}

START_TEST(slow_remote_storage_is_noted)
{
    put_plain(p, 5);
    p->local_start = 5;
    check_noted("returns no records");
}
END_TEST

/* The segment is missing in remote storage, but ListOffsets has its offsets in range. */
START_TEST(out_of_range_inside_the_log_is_noted)
{
    put_plain(p, 5);
    world_fail_for_ever(KRC_API_FETCH, 0, KRC_KAFKA_OFFSET_OUT_OF_RANGE, 1);
    check_noted("OFFSET_OUT_OF_RANGE");
}
END_TEST

/* A batch that is larger than the quota's whole window is never sent. */
START_TEST(a_quota_that_never_suffices_is_noted)
{
    put_plain(p, 5);
    world.throttle_ms = 2000;
    check_noted("quota");
}
END_TEST

/* ---- Compaction ----------------------------------------------------------------------------- */

/* Offsets 5 to 9 were written in epoch 1, and compacted away. */
static struct reader *read_over_a_tail(void)
{
    topic->cleanup = "compact";
    put_plain(p, 5);
    world_lead(p, 2);
    put_hole(p, 5);
    world_lead(p, 1);
    struct reader *r = read_from("t", 0, 0);
    sim_run(3000);
    ck_assert_int_eq(reader_position(r), 10);
    return r;
}

START_TEST(a_compacted_tail_of_a_later_epoch_is_no_truncation)
{
    reader_set("auto.offset.reset", "earliest");
    read_over_a_tail();
    elect(2);
    ck_assert_int_eq(readers.records, 5);
    ck_assert_int_eq(said("truncated"), 0);
}
END_TEST

START_TEST(a_truncation_inside_a_compacted_tail_is_found)
{
    read_over_a_tail();
    world_truncate(p, 5);
    world_lead(p, 2);
    put_plain(p, 10);
    elect(1);
    ck_assert_int_eq(said("truncated 10 5"), 1);
    ck_assert_int_eq(readers.records, 15);
}
END_TEST

START_TEST(a_tail_appears_after_the_reader_has_caught_up)
{
    topic->cleanup = "compact";
    put_plain(p, 5);
    struct reader *r = read_from("t", 0, 0);
    sim_run(3000);
    put_hole(p, 5);
    sim_run(3000);
    ck_assert_str_eq(reader_account(r), "0-10: delivered 5, absent 5");
}
END_TEST

/* Once, as if the records had arrived between reading and noting the ends. */
static void leave_records_out(enum krc_api_name api, void *body)
{
    struct krc_fetch_response *response = body;
    if (api != KRC_API_FETCH || response->topic_count == 0)
        return;
    response->topics->partitions->records.len = 0;
    world.edit = NULL;
}

START_TEST(one_empty_response_is_no_compacted_tail)
{
    topic->cleanup = "compact";
    put_plain(p, 5);
    struct reader *r = read_from("t", 0, 0);
    sim_run(3000);
    world.edit = leave_records_out;
    put_plain(p, 5);
    sim_run(3000);
    ck_assert(world.edit == NULL);
    ck_assert_str_eq(reader_account(r), "0-10: delivered 10");
}
END_TEST

/* The first segment ends with the emptied last batch of a producer. */
START_TEST(a_time_for_which_the_broker_finds_nothing)
{
    enum { HOUR = 3600000 };
    topic->cleanup = "compact";
    reader_set("auto.offset.reset", "by_duration:PT0S");
    put(p, (struct build_batch){.last_delta = 4, .max_timestamp = sim.now_ms + HOUR}, 0);
    p->roll = p->end;
    int64_t later = sim.now_ms + 2 * HOUR;
    put(p, (struct build_batch){.base_timestamp = later, .max_timestamp = later}, 5);
    read_from("t", 0, KRC_STORED);
    sim_run(3000);
    ck_assert_msg(readers.records == 5, "%s", sim.trace);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {the_end_moves_while_the_broker_reads,
                                  the_end_moves_and_the_next_response_reaches_until,
                                  slow_remote_storage_is_no_compacted_tail,
                                  slow_remote_storage_is_noted,
                                  out_of_range_inside_the_log_is_noted,
                                  a_quota_that_never_suffices_is_noted,
                                  a_compacted_tail_of_a_later_epoch_is_no_truncation,
                                  a_truncation_inside_a_compacted_tail_is_found,
                                  a_tail_appears_after_the_reader_has_caught_up,
                                  one_empty_response_is_no_compacted_tail,
                                  a_time_for_which_the_broker_finds_nothing};
    return run_tests("rare_answers", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
