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

/* NULL: not a fetch response, or one without partitions. */
static struct krc_fetch_partition *first_partition(enum krc_api_name api, void *body)
{
    struct krc_fetch_response *response = body;
    return api == KRC_API_FETCH && response->topic_count > 0 ? response->topics->partitions : NULL;
}

/* Once, as if the records had arrived between reading and noting the ends. */
static void leave_records_out(enum krc_api_name api, void *body)
{
    struct krc_fetch_partition *answer = first_partition(api, body);
    if (answer == NULL)
        return;
    answer->records.len = 0;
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

static void take_the_end_back(enum krc_api_name api, void *body)
{
    struct krc_fetch_partition *answer = first_partition(api, body);
    if (answer == NULL)
        return;
    answer->records.len = 3;
    answer->last_stable_offset = answer->high_watermark = 5;
    world.edit = NULL;
}

static void leave_out_then_take_back(enum krc_api_name api, void *body)
{
    leave_records_out(api, body);
    if (world.edit == NULL)
        world.edit = take_the_end_back;
}

/* The reader is at the newest end, and before that of the last empty response. */
START_TEST(an_end_that_goes_back_is_no_busy_loop)
{
    put_plain(p, 5);
    struct reader *r = read_from("t", 0, 0);
    sim_run(3000);
    world.edit = leave_out_then_take_back;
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

/* ---- Answers that are old, or of another broker ---------------------------------------------- */

/* The answer about the local log start is not read, because records have come with it. */
START_TEST(an_old_local_start_is_not_used)
{
    put(p, (struct build_batch){.last_delta = 4}, 3);
    for (int i = 0; i < 8; i++)
        put_plain(p, 5);
    sim.settings.partition_max_bytes = 1;
    struct reader *r = read_from("t", 0, 0);
    sim_run_until("records 0-2");
    p->local_start = 15;
    sim_run_until("ListOffsets");
    r->is_held = true; /* the application is busy */
    sim_run(100);
    p->local_start = 0; /* remote storage answers */
    sim_run(2000);
    r->is_held = false;
    krc_fetch_ready(r->fetch);
    sim_run_until("records 20-24");
    p->local_start = 40; /* more is tiered, and it is slow again */
    sim_run(2000);
    p->local_start = 0;
    sim_run(2000);
    ck_assert_str_eq(reader_account(r), "0-45: delivered 43, absent 2");
}
END_TEST

static void keep_all_on_the_leader(enum krc_api_name api, void *response)
{
    struct krc_list_offsets_response *r = response;
    if (api == KRC_API_LIST_OFFSETS && r->topics[0].partitions[0].offset == p->local_start)
        r->topics[0].partitions[0].offset = 0;
}

static struct reader *read_from_a_follower(void)
{
    put(p, (struct build_batch){.last_delta = 4}, 3);
    for (int i = 0; i < 4; i++)
        put_plain(p, 5);
    sim.settings.partition_max_bytes = 1;
    sim.settings.rack = "r";
    p->preferred = 2;
    struct reader *r = read_from("t", 0, 0);
    sim_run_until("records 0-2");
    p->local_start = 20;
    return r;
}

/* Each replica has a local log start of its own. */
START_TEST(slow_remote_storage_of_a_follower_is_no_compacted_tail)
{
    world.edit = keep_all_on_the_leader;
    struct reader *r = read_from_a_follower();
    sim_run(2000);
    p->local_start = 0;
    sim_run(2000);
    ck_assert_str_eq(reader_account(r), "0-25: delivered 23, absent 2");
}
END_TEST

/* u-1 is unassigned while the request that opens the session is held by the broker. */
START_TEST(a_partition_leaves_before_the_session_has_an_id)
{
    struct world_topic *u = world_topic("u", 2);
    struct world_partition *stays = &u->partitions[0], *leaves = &u->partitions[1];
    u->cleanup = "compact";
    struct reader *r = read_from("u", 0, 0), *other = read_from("u", 1, 0);
    sim_run(100);
    krc_tracker_close(&other->tracker); /* unassigned */
    other->is_done = true;
    other->fetch = NULL;
    sim_run(1000);
    put_plain(leaves, 5);
    put_plain(stays, 1);
    put_hole(stays, 4);
    sim.is_quiet = true;
    sim_run(60000);
    ck_assert_msg(reader_position(r) == 5 && world.nodes[1].session.count == 1,
                  "position %d, %d in the session, %d fetches, noted: %s", (int)reader_position(r),
                  world.nodes[1].session.count, sim.requests[KRC_API_FETCH], sim.noted);
}
END_TEST

/* The follower's first answer is still due when t-0 goes back to the leader. */
START_TEST(the_leaders_end_is_no_tail_in_a_first_session_of_a_follower)
{
    topic->cleanup = "compact";
    sim.settings.rack = "r";
    sim.settings.metadata_max_age_ms = 5000;
    p->preferred = 2;
    put_plain(p, 5);
    p->follower_end = 5;
    struct reader *r = read_from("t", 0, 5);
    sim_run(100);
    put_plain(p, 5);
    krc_fetch_discard(r->fetch);
    r->fetch->preferred = -1; /* as in leader_changed */
    krc_fetch_ready(r->fetch);
    sim_run(3000);
    p->follower_end = -1;
    sim_run(20000);
    ck_assert_msg(readers.records == 5, "%s\n%.200s", reader_account(r), sim.trace);
}
END_TEST

/* The first answer about the policy was "compact". */
START_TEST(a_topic_is_tiered_while_a_follower_is_read)
{
    world.edit = keep_all_on_the_leader;
    struct reader *r = read_from_a_follower();
    r->fetch->topic->cleanup = KRC_CLEANUP_COMPACT;
    sim_run(2000);
    p->local_start = 0;
    sim_run(2000);
    ck_assert_str_eq(reader_account(r), "0-25: delivered 23, absent 2");
}
END_TEST

START_TEST(a_tail_is_passed_on_a_follower)
{
    topic->cleanup = "compact";
    sim.settings.rack = "r";
    p->preferred = 2;
    put_plain(p, 5);
    put_hole(p, 5);
    struct reader *r = read_from("t", 0, 0);
    sim_run(3000);
    ck_assert_int_eq(r->fetch->preferred, 2);
    ck_assert_str_eq(reader_account(r), "0-10: delivered 5, absent 5");
}
END_TEST

/* The empty answers are the follower's, but it is no longer preferred when they are looked at. */
START_TEST(the_follower_is_gone_after_its_empty_answers)
{
    world_topic("u", 1);
    world.edit = keep_all_on_the_leader;
    struct reader *r = read_from_a_follower();
    read_from("u", 0, 0); /* its long poll is at the leader */
    sim_run(100);
    r->is_held = true; /* the application is busy */
    sim_run(2200);
    sim_down(2);
    sim_run(1);
    r->is_held = false;
    krc_fetch_ready(r->fetch);
    sim_run(100);
    p->local_start = 0;
    p->preferred = -1;
    sim_run(5000);
    ck_assert_str_eq(reader_account(r), "0-25: delivered 23, absent 2");
}
END_TEST

/* t-0 is not tiered, but u-0 is, and has used up the response. */
START_TEST(slow_remote_storage_of_a_neighbour_is_no_compacted_tail)
{
    struct world_partition *tiered = &world_topic("u", 1)->partitions[0];
    world.reserves_for_remote = true;
    topic->cleanup = "compact";
    put_plain(tiered, 5);
    tiered->local_start = 5;
    put_plain(p, 5);
    struct reader *r = read_from("t", 0, 0);
    sim_run(3000);
    read_from("u", 0, 0);
    sim_run(3000);
    for (int i = 0; i < 2; i++) {
        put_plain(p, 5);
        sim_run(3000);
    }
    tiered->is_remote_fast = true;
    sim_run(3000);
    ck_assert_str_eq(reader_account(r), "0-15: delivered 15");
}
END_TEST

static void pass_a_tail_beside_a_record_every(int ms)
{
    struct world_partition *other = &world_topic("u", 1)->partitions[0];
    topic->cleanup = "compact";
    put_plain(p, 5);
    put_hole(p, 5);
    sim.is_quiet = true;
    struct reader *r = read_to("t", 0, 0, 10);
    read_from("u", 0, 0);
    for (int i = 0; i < 150; i++) {
        sim_run(ms);
        put_plain(other, 1);
    }
    ck_assert_int_eq(reader_position(r), 10);
}

/* Every other response has a record of t's neighbour. */
START_TEST(a_tail_is_passed_beside_a_trickle)
{
    pass_a_tail_beside_a_record_every(800);
}
END_TEST

/* Every response has one. */
START_TEST(a_tail_is_passed_beside_a_busy_partition)
{
    pass_a_tail_beside_a_record_every(100);
}
END_TEST

START_TEST(slow_probes_do_not_hold_up_other_partitions)
{
    enum { TIERED = 7 };
    struct world_topic *u = world_topic("u", TIERED);
    sim.is_quiet = true;
    read_from("t", 0, 0);
    for (int i = 0; i < TIERED; i++)
        read_from("u", i, 0);
    sim_run(3000);
    sim.delay_ms = 500; /* remote.fetch.max.wait.ms */
    for (int i = 0; i < TIERED; i++) {
        put_plain(&u->partitions[i], 5);
        u->partitions[i].local_start = 5;
    }
    sim_run(1200);
    put_plain(p, 1);
    sim_run(1700);
    ck_assert_int_eq(readers.records, 1);
}
END_TEST

/* Without probes, each batch would take 6 ms. */
START_TEST(repeated_probes_leave_time_for_a_backlog)
{
    enum { STUCK = 7, BATCHES = 2500 };
    struct world_topic *u = world_topic("u", STUCK);
    sim.is_quiet = true;
    sim.settings.fetch_max_bytes = sim.settings.fetch_grown_bytes = 100;
    read_from("t", 0, 0);
    for (int i = 0; i < STUCK; i++) {
        put_hole(&u->partitions[i], 5);
        read_from("u", i, 0);
    }
    sim_run(30000);
    sim.delay_ms = 5;
    for (int i = 0; i < BATCHES; i++)
        put_plain(p, 1);
    sim_run(20000);
    ck_assert_int_eq(readers.records, BATCHES);
}
END_TEST

/* The first response is full, and comes more than five seconds after the one before. */
START_TEST(a_burst_after_a_long_wait_is_not_probed)
{
    enum { PARTITIONS = 8 };
    struct world_topic *u = world_topic("u", PARTITIONS);
    sim.is_quiet = true;
    sim.settings.fetch_max_bytes = 100;
    sim.settings.fetch_grown_bytes = 2400;
    sim.settings.fetch_max_wait_ms = 6000;
    for (int i = 0; i < PARTITIONS; i++)
        read_from("u", i, 0);
    sim_run(30000);
    sim.delay_ms = 50;
    for (int sent = sim.requests[KRC_API_FETCH]; sim.requests[KRC_API_FETCH] == sent;)
        sim_run(10);
    sim_run(5500);
    for (int i = 0; i < PARTITIONS; i++)
        put_plain(&u->partitions[i], 1);
    sim_run(250);
    ck_assert_int_eq(readers.records, PARTITIONS);
}
END_TEST

/* A broker reads only the first partition of a request from remote storage. */
static void one_of_two_recovers(int which)
{
    struct world_partition *both[] = {&world_topic("u", 1)->partitions[0], p};
    world.reserves_for_remote = true;
    sim.is_quiet = true;
    for (int i = 0; i < 2; i++) {
        put_plain(both[i], 5);
        both[i]->local_start = 5;
        read_from(i == 0 ? "u" : "t", 0, 0);
        sim_run(3000);
    }
    both[which]->is_remote_fast = true;
    sim_run(30000);
    ck_assert_int_eq(readers.records, 5);
}

START_TEST(the_first_tiered_partition_recovers)
{
    one_of_two_recovers(0);
}
END_TEST

START_TEST(the_second_tiered_partition_recovers)
{
    one_of_two_recovers(1);
}
END_TEST

/* The answer about the first gap was "compact". */
START_TEST(the_policy_of_an_earlier_gap_is_not_used_for_a_tail)
{
    topic->cleanup = "compact";
    world.edit = keep_all_on_the_leader;
    sim.settings.rack = "r";
    sim.is_quiet = true;
    p->preferred = 2;
    put_plain(p, 5);
    put_hole(p, 2);
    put_plain(p, 3);
    struct reader *r = read_from("t", 0, 0);
    sim_run(3000);
    topic->cleanup = "delete";
    for (int i = 0; i < 4; i++)
        put_plain(p, 5);
    p->local_start = 25;
    sim_run(3000);
    p->local_start = 0;
    sim_run(10000);
    ck_assert_str_eq(reader_account(r), "0-30: delivered 28, absent 2");
}
END_TEST

/* ---- Answers that do not help ---------------------------------------------------------------- */

START_TEST(an_error_about_the_policy_is_noted)
{
    put_hole(p, 2);
    put_plain(p, 5);
    world_fail_for_ever(KRC_API_DESCRIBE_CONFIGS, -1, KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION, 1);
    check_noted("a query failed: UNKNOWN_TOPIC_OR_PARTITION");
}
END_TEST

static void leave_the_policy_out(enum krc_api_name api, void *body)
{
    if (api == KRC_API_DESCRIBE_CONFIGS)
        ((struct krc_describe_configs_response *)body)->result_count = 0;
}

START_TEST(an_answer_without_a_result_is_noted)
{
    put_hole(p, 2);
    put_plain(p, 5);
    world.edit = leave_the_policy_out;
    check_noted("without a result");
}
END_TEST

static void name_an_unknown_replica(enum krc_api_name api, void *body)
{
    struct krc_fetch_partition *answer = first_partition(api, body);
    if (answer == NULL)
        return;
    answer->records.len = 0;
    answer->preferred_read_replica = 9;
}

START_TEST(an_unknown_replica_is_noted)
{
    sim.settings.rack = "r";
    put_plain(p, 5);
    world.edit = name_an_unknown_replica;
    check_noted("names a replica");
}
END_TEST

START_TEST(a_follower_is_read_if_metadata_expires_at_once)
{
    sim.settings.rack = "r";
    sim.settings.metadata_max_age_ms = 0;
    sim.is_quiet = true;
    p->preferred = 2;
    put_plain(p, 5);
    read_from("t", 0, 0);
    sim_run(1000);
    ck_assert_int_eq(readers.records, 5);
}
END_TEST

START_TEST(an_unknown_replica_is_forgotten)
{
    char text[200];
    sim.settings.rack = "r";
    sim.is_quiet = true;
    read_from("t", 0, 0);
    sim_run(1000);
    p->preferred = 9;
    sim_run(700);
    p->preferred = -1;
    sim_run(10000);
    krc_cluster_describe(&sim.cluster, text, sizeof text);
    ck_assert_str_eq(text, "");
}
END_TEST

/* The marker of the transaction is in another response than its first batch. */
START_TEST(the_leader_is_asked_if_a_follower_stops_before_the_end)
{
    sim.settings.rack = "r";
    sim.settings.partition_max_bytes = 1;
    p->preferred = 2;
    p->follower_end = 11;
    put_txn(p, 7, 5);
    put_txn(p, 7, 5);
    put_commit(p, 7);
    put_plain(p, 5);
    read_to("t", 0, 0, KRC_PRESENT_END);
    sim_run(7000);
    ck_assert_int_eq(said("Fetch n1"), 2);
}
END_TEST

START_TEST(a_tail_is_passed_on_a_busy_follower)
{
    struct world_partition *busy = &world_topic("u", 1)->partitions[0];
    topic->cleanup = "compact";
    sim.settings.rack = "r";
    sim.is_quiet = true;
    p->preferred = busy->preferred = 2;
    put_plain(p, 5);
    put_hole(p, 5);
    struct reader *r = read_to("t", 0, 0, KRC_PRESENT_END);
    read_from("u", 0, 0);
    for (int i = 0; i < 70; i++) {
        put_plain(busy, 1);
        sim_run(100);
    }
    ck_assert_str_eq(reader_account(r), "0-10: delivered 5, absent 5");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_topic_is_tiered_while_a_follower_is_read,
                                  a_tail_is_passed_on_a_follower,
                                  a_tail_is_passed_beside_a_busy_partition,
                                  slow_probes_do_not_hold_up_other_partitions,
                                  repeated_probes_leave_time_for_a_backlog,
                                  a_burst_after_a_long_wait_is_not_probed,
                                  the_first_tiered_partition_recovers,
                                  the_second_tiered_partition_recovers,
                                  the_follower_is_gone_after_its_empty_answers,
                                  slow_remote_storage_of_a_neighbour_is_no_compacted_tail,
                                  a_tail_is_passed_beside_a_trickle,
                                  an_old_local_start_is_not_used,
                                  slow_remote_storage_of_a_follower_is_no_compacted_tail,
                                  a_partition_leaves_before_the_session_has_an_id,
                                  the_leaders_end_is_no_tail_in_a_first_session_of_a_follower,
                                  the_end_moves_while_the_broker_reads,
                                  the_end_moves_and_the_next_response_reaches_until,
                                  slow_remote_storage_is_no_compacted_tail,
                                  slow_remote_storage_is_noted,
                                  out_of_range_inside_the_log_is_noted,
                                  a_quota_that_never_suffices_is_noted,
                                  a_compacted_tail_of_a_later_epoch_is_no_truncation,
                                  a_truncation_inside_a_compacted_tail_is_found,
                                  a_tail_appears_after_the_reader_has_caught_up,
                                  one_empty_response_is_no_compacted_tail,
                                  an_end_that_goes_back_is_no_busy_loop,
                                  a_time_for_which_the_broker_finds_nothing,
                                  the_policy_of_an_earlier_gap_is_not_used_for_a_tail,
                                  an_error_about_the_policy_is_noted,
                                  an_answer_without_a_result_is_noted,
                                  an_unknown_replica_is_noted,
                                  a_follower_is_read_if_metadata_expires_at_once,
                                  an_unknown_replica_is_forgotten,
                                  the_leader_is_asked_if_a_follower_stops_before_the_end,
                                  a_tail_is_passed_on_a_busy_follower};
    return run_tests("rare_answers", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
