/*
 * If something blocks reading, a note must name the cause within ten seconds, and then twice a
 * minute.  Otherwise there must be no notes.
 */
#include <string.h>

#include "tests/support/owner.h"
#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_partition *p;

static void begin(void)
{
    open_readers();
    p = &world_topic("t", 4)->partitions[0];
    put_plain(p, 5);
    p->leader = 2;
}

/* It must be the only note, and repeat at the right interval. */
static void said_in_time(const char *words)
{
    char text[600];
    sim_run(10000);
    ck_assert_msg(strstr(sim.noted, words) != NULL, "\"%s\" is not \"%s\"", sim.noted, words);
    ck_assert_int_eq(said("note of"), 1);
    krc_cluster_describe(&sim.cluster, text, sizeof text);
    ck_assert_msg(strstr(text, words) != NULL, "\"%s\" is not \"%s\"", text, words);
    sim_run(60000);
    ck_assert_int_ge(said("note of"), 2);
    ck_assert_int_le(said("note of"), 4);
}

/* After the fault ends, there must be no more notes. */
static void well_again(void)
{
    char text[600];
    sim_run(5000);
    forget_trace();
    sim_run(60000);
    ck_assert_int_eq(said("note of"), 0);
    krc_cluster_describe(&sim.cluster, text, sizeof text);
    ck_assert_str_eq(text, "");
}

static void check(const char *words)
{
    read_from("t", 0, 0);
    said_in_time(words);
    close_readers();
}

START_TEST(without_faults)
{
    begin();
    read_from("t", 0, 0);
    sim_run(1000);
    ck_assert_int_eq(readers.records, 5);
    well_again();
    close_readers();
}
END_TEST

START_TEST(an_open_transaction_gets_one_note)
{
    begin();
    put_txn(p, 7, 5);
    read_from("t", 0, 0);
    sim_run(25000);
    put_commit(p, 7);
    put_txn(p, 7, 5);
    sim_run(25000);
    ck_assert_int_eq(said("note of"), 0);
    sim_run(100000);
    ck_assert_int_eq(said("note of"), 1);
    ck_assert_ptr_nonnull(strstr(sim.noted, "an open transaction has blocked offsets 11 to 15"));
    ck_assert_int_eq(sim.noted_kind, KRC_KIND_OPEN_TRANSACTION);
    put_abort(p, 7);
    well_again();
    close_readers();
}
END_TEST

/* ---- Brokers -------------------------------------------------------------------------------- */

START_TEST(a_leader_that_is_advertised_elsewhere)
{
    begin();
    sim_host("n2", "refuses");
    check("n2:9092: cannot connect: refused (address from advertised.listeners)");
}
END_TEST

START_TEST(a_leader_that_stops)
{
    begin();
    read_from("t", 0, 0);
    sim_run(1000);
    sim_down(2);
    forget_trace();
    said_in_time("partition 0: no leader");
    sim_up(2);
    well_again();
    close_readers();
}
END_TEST

START_TEST(a_leader_that_stops_answering)
{
    begin();
    read_from("t", 0, 0);
    sim_run(1000);
    forget_trace();
    world.nodes[2].is_mute = true;
    said_in_time("n2:9092: no response");
    sim_up(2);
    well_again();
    close_readers();
}
END_TEST

START_TEST(a_server_that_does_not_answer)
{
    begin();
    sim_host("mute", "n3");
    world.nodes[3].is_up = world.nodes[3].is_mute = true;
    sim_start("mute");
    check("mute:9092: connected, but no response");
}
END_TEST

START_TEST(a_server_that_drops_packets)
{
    begin();
    sim.settings.connect_timeout_ms = sim.settings.connect_timeout_max_ms = 100000;
    sim_host("wall", "hangs");
    sim_start("wall");
    check("wall:9092: cannot connect yet");
}
END_TEST

START_TEST(unreadable_responses)
{
    begin();
    sim_fate(KRC_API_FETCH, SIM_WRONG_ID, 1000);
    check("n2:9092: a response does not match the oldest request");
}
END_TEST

static void name_no_brokers(enum krc_api_name api, void *response)
{
    struct krc_metadata_response *r = response;
    if (api == KRC_API_METADATA)
        r->broker_count = 0;
}

START_TEST(empty_metadata)
{
    begin();
    world.edit = name_no_brokers;
    check("a broker returned metadata without brokers");
}
END_TEST

/* ---- Partitions ----------------------------------------------------------------------------- */

static void refuse(enum krc_api_name api, void *response)
{
    struct krc_fetch_response *r = response;
    if (api == KRC_API_FETCH)
        r->error_code = KRC_KAFKA_UNKNOWN_SERVER_ERROR;
}

START_TEST(an_error_of_all)
{
    begin();
    world.edit = refuse;
    check("n2:9092: Fetch failed: UNKNOWN_SERVER_ERROR");
}
END_TEST

START_TEST(an_error_of_partitions)
{
    begin();
    for (int32_t i = 3; i >= 0; i--) {
        world_fail_for_ever(KRC_API_FETCH, i, KRC_KAFKA_KAFKA_STORAGE_ERROR, 1);
        if (i > 0)
            read_from("t", i, 0);
    }
    check("partitions 0, 1, 2 and 1 more: Fetch failed: KAFKA_STORAGE_ERROR");
}
END_TEST

START_TEST(an_error_of_a_query)
{
    begin();
    world_fail_for_ever(KRC_API_LIST_OFFSETS, 0, KRC_KAFKA_LEADER_NOT_AVAILABLE, 1);
    read_to("t", 0, 0, KRC_PRESENT_END);
    said_in_time("partition 0: a query failed: LEADER_NOT_AVAILABLE");
    close_readers();
}
END_TEST

/* In any order of assignment, and while other partitions of the topic are read. */
START_TEST(between_others)
{
    begin();
    world_topic("u", 2);
    world_fail_for_ever(KRC_API_FETCH, 1, KRC_KAFKA_KAFKA_STORAGE_ERROR, 1);
    read_from("t", 1, 0);
    read_from("u", 0, 0);
    read_from("t", 2, 0);
    check("partition 1: Fetch failed: KAFKA_STORAGE_ERROR");
}
END_TEST

/* krc must check again in time, although only due work runs. */
START_TEST(overdue_right_after_a_check)
{
    begin();
    read_from("t", 0, 0);
    sim_run(1000);
    forget_trace();
    world.nodes[1].is_mute = world.nodes[2].is_mute = true;
    sim_run(10000);
    ck_assert_int_ge(said("note of"), 1);
    close_readers();
}
END_TEST

START_TEST(no_leader)
{
    begin();
    world_lead(p, -1);
    world_lead(p + 2, -1);
    read_from("t", 1, 0);
    read_from("t", 2, 0);
    check("partitions 0, 2: no leader");
}
END_TEST

static void send_the_first(enum krc_api_name api, void *response)
{
    struct krc_fetch_response *r = response;
    struct krc_batch_header h;
    if (api != KRC_API_FETCH || r->topic_count == 0)
        return;
    ck_assert_int_eq(krc_batch_parse(p->log.data, p->log.len, &h, NULL), 1);
    r->topics[0].partitions[0].records = (struct krc_bytes){p->log.data, (size_t)h.size};
}

START_TEST(records_before_the_position)
{
    begin();
    put_plain(p, 5);
    world.edit = send_the_first;
    read_from("t", 0, 5);
    said_in_time("partition 0: the broker returns only records before the position");
    world.edit = NULL;
    well_again();
    close_readers();
}
END_TEST

/* ---- Groups --------------------------------------------------------------------------------- */

static void check_group(bool is_classic, enum krc_api_name api, int16_t code, const char *words)
{
    owner_open(is_classic);
    if (code != 0)
        world_fail_for_ever(api, -1, code, 1);
    owner_join(code != 0 ? "t" : "^none");
    if (code == 0) { /* a subscriber's note comes first, and does not repeat */
        sim_run(1000);
        ck_assert_int_eq(sim.noted_kind, KRC_KIND_IDLE);
        ck_assert_int_eq(said("note of"), 1);
        forget_trace();
    }
    said_in_time(words);
    owner_close();
}

START_TEST(a_pattern_that_matches_nothing)
{
    check_group(false, 0, 0, "group g: no topic matches the pattern");
}
END_TEST

START_TEST(groups_that_reject_us)
{
    check_group(false, KRC_API_CONSUMER_GROUP_HEARTBEAT, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS,
                "group g: ConsumerGroupHeartbeat failed: COORDINATOR_LOAD_IN_PROGRESS");
    check_group(true, KRC_API_JOIN_GROUP, KRC_KAFKA_REBALANCE_IN_PROGRESS,
                "group g: JoinGroup failed: REBALANCE_IN_PROGRESS");
}
END_TEST

START_TEST(heartbeats_that_keep_failing)
{
    check_group(true, KRC_API_HEARTBEAT, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS,
                "group g: Heartbeat failed: COORDINATOR_LOAD_IN_PROGRESS");
}
END_TEST

/* For example because it was killed.  That the first JoinGroup only gives us an id is not why. */
START_TEST(a_group_that_waits_for_another_member)
{
    owner_open(true);
    group_m(group_join("t"))->is_stuck = true;
    owner_join("t");
    said_in_time("group g: rebalancing: waiting for other members to rejoin");
    owner_close();
}
END_TEST

START_TEST(a_static_member_whose_id_is_in_use)
{
    owner_open(false);
    owner.settings.instance_id = "i";
    world_fail_for_ever(KRC_API_CONSUMER_GROUP_HEARTBEAT, -1, KRC_KAFKA_UNRELEASED_INSTANCE_ID, 1);
    owner_join("t");
    sim_run(3000);
    forget_trace(); /* the first note comes at once */
    said_in_time("UNRELEASED_INSTANCE_ID");
    owner_close();
}
END_TEST

/* Heartbeats succeed meanwhile. */
START_TEST(commits_that_keep_failing)
{
    owner_open(true);
    owner_join("t");
    sim_run(5000);
    owner_reads("t-0", 3);
    world_fail_for_ever(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_REQUEST_TIMED_OUT, 1);
    owner_commits("t-0");
    said_in_time("OffsetCommit failed: REQUEST_TIMED_OUT");
    memset(world.faults, 0, sizeof world.faults);
    well_again();
    owner_close();
}
END_TEST

static struct krc_partition_query *ask(enum krc_query_type type)
{
    static struct krc_partition_query query;
    read_from("t", 0, 0);
    sim_run(1000);
    query = (struct krc_partition_query){
        .type = type, .topic = krc_topic_find(&sim.cluster.metadata, krc_bytes_of("t"))};
    krc_query_ask(&sim.cluster.queries, &query);
    return &query;
}

START_TEST(a_query_without_a_reader)
{
    begin();
    world_fail_for_ever(KRC_API_LIST_OFFSETS, 0, KRC_KAFKA_OFFSET_NOT_AVAILABLE, 1);
    ask(KRC_QUERY_OFFSET);
    said_in_time("ListOffsets failed: OFFSET_NOT_AVAILABLE");
    memset(world.faults, 0, sizeof world.faults);
    well_again();
    close_readers();
}
END_TEST

static void leave_offsets_out(enum krc_api_name api, void *body)
{
    if (api == KRC_API_LIST_OFFSETS)
        ((struct krc_list_offsets_response *)body)->topic_count = 0;
}

START_TEST(a_query_without_a_reader_or_a_result)
{
    begin();
    world.edit = leave_offsets_out;
    ask(KRC_QUERY_OFFSET);
    said_in_time("ListOffsets is answered without a result");
    close_readers();
}
END_TEST

START_TEST(a_new_sasl_session_is_no_silence)
{
    static const struct krc_sasl_settings plain = {
        .mechanism = KRC_SASL_PLAIN, .username = "u", .password = "p"};
    begin();
    sim.settings.sasl = &plain;
    world.sasl = (struct world_sasl){
        .mechanism = "PLAIN", .message = {(const uint8_t *)"\0u\0p", 4}, .lifetime_ms = 20000};
    ask(KRC_QUERY_COMMITTED);
    well_again();
    ck_assert_int_eq(sim.requests[KRC_API_FIND_COORDINATOR], 1);
    close_readers();
}
END_TEST

START_TEST(a_slow_handshake_is_not_idle_time)
{
    begin();
    sim.settings.idle_close_ms = 1000;
    sim.delay_ms = 1200;
    read_from("t", 0, 0);
    sim_run(20000);
    ck_assert_int_eq(readers.records, 5);
    close_readers();
}
END_TEST

static enum { UNKNOWN_LEADER, REBOOTSTRAP, NO_TOPIC, NO_PARTITIONS } flaw;

static void spoil_metadata(enum krc_api_name api, void *body)
{
    struct krc_metadata_response *response = body;
    if (api != KRC_API_METADATA || response->topic_count == 0)
        return;
    if (flaw == UNKNOWN_LEADER)
        response->topics->partitions->leader_id = 9;
    else if (flaw == REBOOTSTRAP)
        response->error_code = KRC_KAFKA_REBOOTSTRAP_REQUIRED;
    else if (flaw == NO_TOPIC)
        response->topic_count = 0;
    else
        response->topics->partition_count = 0;
}

START_TEST(metadata_that_does_not_help)
{
    static const char *const words[] = {[REBOOTSTRAP] = "bootstrap",
                                        [NO_TOPIC] = "leaves out a topic",
                                        [NO_PARTITIONS] = "waiting for the topic"};
    begin();
    world.edit = spoil_metadata;
    flaw = UNKNOWN_LEADER;
    check("no leader");
    for (flaw = REBOOTSTRAP; flaw <= NO_PARTITIONS; flaw++) {
        owner_open(true);
        world.edit = spoil_metadata;
        owner_join("t");
        said_in_time(words[flaw]);
        owner_close();
    }
}
END_TEST

START_TEST(a_cluster_out_of_reach_has_leaders)
{
    begin();
    read_from("t", 0, 0);
    sim_run(1000);
    for (int32_t node = 1; node <= world.node_count; node++)
        sim_down(node);
    sim_run(40000);
    ck_assert_int_gt(said("note of"), 0);
    ck_assert_int_eq(said("note of t"), 0);
    close_readers();
}
END_TEST

static void report_a_later_end(enum krc_api_name api, void *body)
{
    if (api == KRC_API_LIST_OFFSETS)
        ((struct krc_list_offsets_response *)body)->topics->partitions->offset = 100;
}

START_TEST(an_end_that_fetches_do_not_reach)
{
    begin();
    world.edit = report_a_later_end;
    read_to("t", 0, 0, KRC_PRESENT_END);
    said_in_time("ends before the end that the leader has reported");
    close_readers();
}
END_TEST

START_TEST(an_end_that_is_not_written_yet)
{
    begin();
    read_to("t", 0, 0, 100);
    well_again();
    close_readers();
}
END_TEST

static void throttle_joins(enum krc_api_name api, void *body)
{
    if (api == KRC_API_JOIN_GROUP)
        ((struct krc_join_group_response *)body)->throttle_time_ms = INT32_MAX;
}

START_TEST(a_quota_on_requests)
{
    owner_open(true);
    world.edit = throttle_joins;
    owner_join("t");
    said_in_time("requests are throttled");
    owner_close();
}
END_TEST

static void nothing(void)
{
}

int main(void)
{
    const TTest *const tests[] = {without_faults,
                                  an_open_transaction_gets_one_note,
                                  a_leader_that_is_advertised_elsewhere,
                                  a_leader_that_stops,
                                  a_leader_that_stops_answering,
                                  a_server_that_does_not_answer,
                                  a_server_that_drops_packets,
                                  unreadable_responses,
                                  empty_metadata,
                                  an_error_of_all,
                                  an_error_of_partitions,
                                  an_error_of_a_query,
                                  between_others,
                                  overdue_right_after_a_check,
                                  no_leader,
                                  records_before_the_position,
                                  a_pattern_that_matches_nothing,
                                  groups_that_reject_us,
                                  heartbeats_that_keep_failing,
                                  a_group_that_waits_for_another_member,
                                  a_static_member_whose_id_is_in_use,
                                  commits_that_keep_failing,
                                  a_query_without_a_reader,
                                  a_query_without_a_reader_or_a_result,
                                  a_new_sasl_session_is_no_silence,
                                  a_slow_handshake_is_not_idle_time,
                                  metadata_that_does_not_help,
                                  a_quota_on_requests,
                                  an_end_that_fetches_do_not_reach,
                                  an_end_that_is_not_written_yet,
                                  a_cluster_out_of_reach_has_leaders};
    return run_tests("stalls", tests, sizeof tests / sizeof *tests, nothing, nothing);
}
