/*
 * Each decision about which partitions the remote lane gets, and what its responses show.
 * ../test_remote.c has whole clients.
 */
#include "kafka/cluster/fetch/lanes.h"
#include "kafka/cluster/fetch/remote.h"
#include "kafka/protocol/list_offsets.h"
#include "kafka/records/batch.h"
#include "tests/support/fake.h"

enum { PARTITIONS = 10, LIMIT = 100 };

static struct krc_link net;
static struct krc_nodes nodes = {.link = &net};
static struct krc_node node = {.nodes = &nodes};
static struct krc_fetching fetching = {.link = &net};
static struct krc_topic topic;
static struct krc_partition_fetch parts[PARTITIONS], *members[PARTITIONS], *const r = parts;
static struct krc_session first = {.first_lane = &first, .fetching = &fetching, .members = members},
                          lane;
static struct krc_remote *const remote = &first.remote;
static struct krc_frame frame;
static struct krc_remote_response seen;
static int64_t round_trip_ms;
static int questions;

FAKE(void, krc_fetch_ask_aside, struct krc_partition_fetch *fetch, int64_t timestamp,
     void (*done)(void *))
{
    ck_assert(timestamp == KRC_TIMESTAMP_EARLIEST_LOCAL);
    fetch->side_query = (struct krc_partition_query){.state = KRC_QUERY_OPEN, .done = done};
    questions++;
}

FAKE(void, krc_fetch_ready, struct krc_partition_fetch *fetch)
{
    step(NULL, "ready");
}

FAKE(struct krc_session *, krc_lanes_new, const struct krc_session *last)
{
    return step(NULL, "new lane") < 0 ? NULL : &lane;
}

FAKE(int64_t, krc_node_round_trip_ms, const struct krc_node *n)
{
    return round_trip_ms;
}

FAKE(struct krc_conn *, krc_node_conn, struct krc_node *n, enum krc_purpose purpose)
{
    step(NULL, "shared");
    return NULL;
}

FAKE(struct krc_conn *, krc_node_extra_conn, struct krc_node *n, int index)
{
    step(NULL, "extra %d", index);
    return NULL;
}

/* Batches have 20 bytes, and a header needs 10. */
FAKE(int, krc_batch_parse, const uint8_t *bytes, size_t len, struct krc_batch_header *header,
     krc_error *why)
{
    header->size = 20;
    return len >= 10;
}

FAKE(void, krc_remote_size_answered, struct krc_remote_size *size,
     const struct krc_remote_response *response)
{
    seen = *response;
}

static void begin(void)
{
    net.now_ms = 5000;
    net.settings.partition_max_bytes = remote->partition_limit = LIMIT;
    net.settings.request_timeout_ms = 1600;
    first.count = 1;
    for (int i = 0; i < PARTITIONS; i++) {
        parts[i] = (struct krc_partition_fetch){&fetching,
                                                &topic,
                                                .until = 9,
                                                .high_watermark = 9,
                                                .completed = parts[i].first_completed,
                                                .in_response = true};
        members[i] = &parts[i];
    }
}

static void local_log_starts(int rc, int64_t offset)
{
    r->side_query.state = KRC_QUERY_DONE;
    r->side_query.rc = rc;
    r->side_query.offset = offset;
    r->side_query.done(r);
}

static struct krc_session *route(void)
{
    return krc_remote_route(&first, r);
}

/* Returns how many partitions a response makes krc ask about. */
static int look(int64_t after_ms, int64_t delay_ms)
{
    questions = 0;
    net.now_ms += after_ms;
    krc_remote_look(&first, &(struct krc_response){.began_ms = delay_ms + round_trip_ms});
    return questions;
}

static struct krc_remote_response respond(int64_t transfer_ms)
{
    int64_t began_ms = net.now_ms - transfer_ms;
    krc_remote_answered(&first, &(struct krc_response){
                                    .sent_at_ms = began_ms, .began_ms = began_ms, .frame = &frame});
    return seen;
}

static struct krc_remote_response respond_with(size_t bytes, int64_t end)
{
    r->completed_count = 1;
    r->completed[0] = (struct krc_completed_fetch){&frame, {NULL, bytes}, .end = end};
    return respond(0);
}

START_TEST(a_partition_of_a_tiered_topic_waits_only_for_its_first_answer)
{
    ck_assert(route() == &first);
    topic.is_tiered = true;
    r->side_query.state = KRC_QUERY_SENT;
    ck_assert(route() == NULL && questions == 0);
    r->side_query.state = KRC_QUERY_DONE;
    ck_assert(route() == NULL && questions == 1 && fetching.has_new_queries);
    r->side_query.backoff.failures = 1;
    ck_assert(route() == &first);
    r->side_query.backoff.failures = 0;
    r->side_query.state = KRC_QUERY_IDLE;
    ck_assert(route() == &first && questions == 1);
    DOES(local_log_starts(KRC_E_REFUSED, 5), "");
    ck_assert(look(0, 20) == 1 && route() == &first);
}
END_TEST

START_TEST(only_offsets_before_the_local_start_use_the_remote_lane)
{
    ck_assert(look(0, 20) == 1);
    r->session = &first;
    r->awaited = true;
    DOES(local_log_starts(KRC_OK, 5), "ready");
    ck_assert(topic.is_tiered && remote->held_to_ms == 0 && look(1000, 20) == 0);
    fail_at("new lane", KRC_E_NOMEM);
    RETURNS(route() == &first, true, "new lane");
    RETURNS(route() == &lane, true, "new lane");
    r->wanted = 5;
    RETURNS(route() == &first, true, "");
    r->wanted = 4;
    RETURNS(route() == &lane, true, "");
    first.sizing.spread.state = KRC_SPREAD_TRYING;
    RETURNS(route() == &first, true, "");
}
END_TEST

START_TEST(a_broker_without_remote_storage_gets_few_questions)
{
    ck_assert(look(0, 19) == 0 && look(0, 20) == 1);
    local_log_starts(KRC_OK, 0);
    ck_assert(look(29999, 20) == 0 && look(1, 20) == 1);
    first.count = PARTITIONS;
    members[0] = NULL;
    topic.is_tiered = _i == 1;
    ck_assert(look(999, 20) == 0 && look(1, 20) == 8 + _i);
    ck_assert(look(30000, 20) == 1 - _i);
}
END_TEST

START_TEST(a_partition_with_nothing_to_fetch_is_not_suspected)
{
    r->wanted = -1;
    ck_assert(look(0, 20) == 0);
    r->wanted = 9;
    ck_assert(look(0, 20) == 0);
    r->last_error = KRC_KAFKA_UNKNOWN_SERVER_ERROR;
    ck_assert(look(0, 20) == 1);
}
END_TEST

static int64_t held_ms(int64_t delay_ms, bool is_first_look)
{
    begin();
    *remote = (struct krc_remote){.look_ms = !is_first_look, .held_to_ms = net.now_ms};
    ck_assert(look(0, delay_ms) == 1);
    return remote->held_to_ms - net.now_ms;
}

START_TEST(the_first_look_holds_the_next_fetch_if_its_answer_comes_much_sooner)
{
    round_trip_ms = 24;
    ck_assert(held_ms(99, true) == 0 && held_ms(100, true) == 25 && held_ms(900, true) == 125);
    ck_assert(held_ms(100, false) == 0);
    first.is_shared = true;
    ck_assert(held_ms(100, true) == 0);
}
END_TEST

START_TEST(only_this_responses_partitions_without_errors_are_counted)
{
    first.count = 5;
    parts[1].last_error = KRC_KAFKA_UNKNOWN_SERVER_ERROR;
    parts[2].completed_count = 1;
    parts[3].in_response = false;
    parts[0].completed = NULL;
    members[4] = NULL;
    ck_assert(!respond(100).is_link_slow && respond(101).is_link_slow);
    ck_assert(seen.empty == 2 && seen.filled == 0 && seen.delay_ms == 0 && !remote->is_advancing);
}
END_TEST

START_TEST(more_is_wanted_if_the_limit_has_cut_off_remote_records)
{
    r->local_start = 7;
    ck_assert(respond_with(9, 5).batch_bytes == 0 && respond_with(10, 5).batch_bytes == 20);
    ck_assert(seen.filled == 1 && remote->is_advancing);
    ck_assert(respond_with(51, 5).wants_more && !respond_with(50, 5).wants_more);
    ck_assert(!respond_with(51, 7).wants_more);
    r->until = 5;
    ck_assert(!respond_with(51, 5).wants_more);
}
END_TEST

START_TEST(partitions_take_turns)
{
    first.count = 2;
    respond(0);
    ck_assert(parts[0].queued_at == 1 && parts[1].queued_at == 2 && parts[2].queued_at == 0);
    respond_with(20, 5);
    ck_assert(parts[0].queued_at == 3 && parts[1].queued_at == 2);
}
END_TEST

static int64_t bytes_after_dropping(int64_t dropped)
{
    remote->size = (struct krc_remote_size){.partitions = 10, .bytes = 500};
    fetching.dropped_bytes += dropped;
    respond(0);
    return remote->size.bytes;
}

START_TEST(seeks_and_quotas_keep_requests_small)
{
    first.sent_max_bytes = 800;
    ck_assert(bytes_after_dropping(101) == LIMIT && remote->size.partitions == 10);
    ck_assert(bytes_after_dropping(100) == 500);
    first.is_throttled = true;
    ck_assert(bytes_after_dropping(0) == LIMIT && remote->size.partitions == 1);
}
END_TEST

START_TEST(the_lane_has_its_own_connection_if_both_sides_allow_that)
{
    net.settings.fetch_connections_max = 1;
    DOES(krc_remote_conn(&node), "shared");
    net.settings.fetch_connections_max = 2;
    DOES(krc_remote_conn(&node), "extra 0");
    node.refuses_to_ms = INT64_MAX;
    DOES(krc_remote_conn(&node), "shared");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("fetch: the remote lane", begin, NULL);
    tcase_add_test(tc, a_partition_of_a_tiered_topic_waits_only_for_its_first_answer);
    tcase_add_test(tc, only_offsets_before_the_local_start_use_the_remote_lane);
    tcase_add_loop_test(tc, a_broker_without_remote_storage_gets_few_questions, 0, 2);
    tcase_add_test(tc, a_partition_with_nothing_to_fetch_is_not_suspected);
    tcase_add_test(tc, the_first_look_holds_the_next_fetch_if_its_answer_comes_much_sooner);
    tcase_add_test(tc, only_this_responses_partitions_without_errors_are_counted);
    tcase_add_test(tc, more_is_wanted_if_the_limit_has_cut_off_remote_records);
    tcase_add_test(tc, partitions_take_turns);
    tcase_add_test(tc, seeks_and_quotas_keep_requests_small);
    tcase_add_test(tc, the_lane_has_its_own_connection_if_both_sides_allow_that);
    return end_tests("fetch: the remote lane", tc);
}
