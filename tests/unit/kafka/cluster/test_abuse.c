/*
 * Brokers that send contradictory responses, readers that are closed at a bad moment, and corrupt
 * batches.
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

/* ---- Contradictory responses ---------------------------------------------------------------- */

static void name_twice(enum krc_api_name api, void *response)
{
    struct krc_fetch_response *r = response;
    if (api == KRC_API_FETCH && r->topic_count > 0)
        for (int i = 1; i < 4; i++)
            r->topics[r->topic_count++] = r->topics[0];
}

START_TEST(a_partition_twice_in_a_response)
{
    put_plain(p, 5);
    world.edit = name_twice;
    read_from("t", 0, 0);
    sim_run(100);
    check_handed_out("records 0-4\n"
                     "caught up 5\n");
}
END_TEST

static void name_another(enum krc_api_name api, void *response)
{
    struct krc_fetch_response *r = response;
    if (api == KRC_API_FETCH && r->topic_count > 0 && sim.requests[api] == 1)
        r->topics[0].partitions[0].index = 77;
}

/* The requested partition is missing in the first response, and is in the next one. */
START_TEST(a_partition_that_was_not_requested)
{
    put_plain(p, 5);
    world.edit = name_another;
    read_from("t", 0, 0);
    sim_run(2000);
    ck_assert_int_eq(readers.records, 5);
}
END_TEST

static void name_below_zero(enum krc_api_name api, void *response)
{
    struct krc_metadata_response *r = response;
    if (api == KRC_API_METADATA && sim.requests[api] == 1)
        r->topics[0].partitions[0].index = -5;
}

START_TEST(metadata_with_a_partition_below_zero)
{
    put_plain(p, 5);
    world.edit = name_below_zero;
    read_from("t", 0, 0);
    sim_run(500);
    krc_metadata_refresh(&sim.cluster.metadata);
    sim_run(1000);
    ck_assert_int_eq(readers.records, 5);
}
END_TEST

/* Another port for the same id: krc has to connect again. */
static void move_broker(enum krc_api_name api, void *response)
{
    struct krc_metadata_response *r = response;
    for (int32_t i = 0; api == KRC_API_METADATA && i < r->broker_count; i++)
        r->brokers[i].port += sim.requests[api];
}

START_TEST(brokers_that_move)
{
    put_plain(p, 5);
    world.edit = move_broker;
    read_from("t", 0, 0);
    for (int i = 0; i < 5; i++) {
        sim_run(1000);
        krc_metadata_refresh(&sim.cluster.metadata);
    }
    put_plain(p, 5);
    sim_run(1000);
    ck_assert_int_eq(readers.records, 10);
    ck_assert_int_ge(krc_node_find(&sim.cluster.nodes, 1)->port, 9092 + 5);
}
END_TEST

/* ---- Closing readers ------------------------------------------------------------------------ */

/* Closes a reader while something is in progress, and opens another one at once. */
static void close_amid(struct reader *r, const char *said_first)
{
    sim.delay_ms = 50;
    sim_run_until(said_first);
    krc_tracker_close(&r->tracker);
    r->fetch = NULL;
    r->start = 2;
    forget_trace();
    sim_run(2000);
    ck_assert_int_eq(said("records 2-4"), 1);
    ck_assert_int_eq(said("records 0"), 0);
    ck_assert_int_eq(said("caught up 5"), 1);
}

START_TEST(closed_during_a_fetch)
{
    put_plain(p, 5);
    close_amid(read_from("t", 0, 0), "Fetch");
}
END_TEST

START_TEST(closed_during_a_query)
{
    put_plain(p, 5);
    close_amid(read_from("t", 0, KRC_EARLIEST), "ListOffsets");
}
END_TEST

START_TEST(closed_during_a_query_of_a_group)
{
    put_plain(p, 5);
    struct reader *r = read_from("t", 0, KRC_STORED);
    r->asks_group = true;
    close_amid(r, "OffsetFetch");
}
END_TEST

/* All memory must be freed; a sanitizer checks that. */
START_TEST(closed_at_any_time)
{
    for (int ms = 0; ms < 120; ms++) {
        sim.delay_ms = 5;
        sim.shows_metadata = true;
        put_plain(p, 5);
        put_txn(p, 3, 2);
        read_stored("t", 0, 3, 0);
        read_from("t", 1, KRC_STORED)->asks_group = true;
        sim_run(ms);
        close_readers();
        begin();
    }
}
END_TEST

/* Brokers are removed while their completed fetches are being read. */
START_TEST(a_removed_broker_with_completed_fetches)
{
    put_plain(p, 5);
    put_plain(p, 5);
    sim.settings.partition_max_bytes = sim.settings.fetch_max_bytes = (int32_t)p->log.len / 2;
    struct reader *r = read_from("t", 0, 0);
    sim_run_until("Fetch n1 t-0@0");
    r->is_held = true;
    sim_run(100);
    ck_assert_int_eq(r->fetch->completed_count, 2);
    p->leader = 2;
    sim_down(1);
    sim_run(5000);
    ck_assert_ptr_null(krc_node_find(&sim.cluster.nodes, 1));
    r->is_held = false;
    krc_fetch_ready(r->fetch);
    sim_run(2000);
    ck_assert_int_eq(readers.records, 10);
}
END_TEST

/* ---- Corrupt batches ------------------------------------------------------------------------ */

static void put_broken(void)
{
    put_plain(p, 5);
    size_t at = p->log.len;
    put_plain(p, 5);
    p->log.data[at + 70] ^= 1;
    put_plain(p, 5);
}

START_TEST(a_corrupt_batch)
{
    put_broken();
    struct reader *r = read_from("t", 0, 0);
    sim_run(2000);
    check_handed_out("records 0-4\n"
                     "fails at 5: KRC_E_CORRUPT\n");
    ck_assert_ptr_nonnull(strstr(r->error.message, "t-0, from n1:9092"));
    ck_assert_ptr_nonnull(strstr(r->error.message, "5 to 9"));
}
END_TEST

START_TEST(a_corrupt_batch_is_skipped)
{
    put_broken();
    reader_set("skip.corrupt.batches", "true");
    struct reader *r = read_from("t", 0, 0);
    sim_run(2000);
    check_handed_out("records 0-4\n"
                     "skipped 5 10\n"
                     "passed 5-9 skipped\n"
                     "records 10-14\n"
                     "caught up 15\n");
    ck_assert_str_eq(reader_account(r), "0-15: delivered 10, skipped 5");
}
END_TEST

/* The last offset of the corrupt batch is after the start of the next ones. */
START_TEST(a_corrupt_last_offset)
{
    put_broken();
    struct krc_batch_header h;
    ck_assert_int_eq(krc_batch_parse(p->log.data, p->log.len, &h, NULL), 1);
    krc_put_be32(p->log.data + h.size + 23, 8); /* last offset delta */
    reader_set("skip.corrupt.batches", "true");
    read_from("t", 0, 0);
    sim_run(2000);
    check_handed_out("records 0-4\n"
                     "skipped 5 10\n"
                     "passed 5-9 skipped\n"
                     "records 10-14\n"
                     "caught up 15\n");
}
END_TEST

/* Other bytes for the log, as a fetch returns them. */
static struct krc_buffer spoiled;

static void send_spoiled(enum krc_api_name api, void *response)
{
    struct krc_fetch_response *r = response;
    for (int32_t t = 0; api == KRC_API_FETCH && t < r->topic_count; t++) {
        struct krc_bytes *records = &r->topics[t].partitions[0].records;
        if (records->len > 0)
            records->data = spoiled.data + (records->data - p->log.data);
    }
}

static size_t size_at(size_t at)
{
    struct krc_batch_header h;
    ck_assert_int_eq(krc_batch_parse(p->log.data + at, p->log.len - at, &h, NULL), 1);
    return (size_t)h.size;
}

static void spoil(void)
{
    spoiled.len = 0;
    build_append(&spoiled, p->log.data, p->log.len);
    world.edit = send_spoiled;
    reader_set("skip.corrupt.batches", "true");
}

/* A corrupt length counts only if a batch follows there; so the valid batch within it is found. */
START_TEST(a_corrupt_length)
{
    for (int i = 0; i < 3; i++)
        put_plain(p, 5);
    spoil();
    size_t size = size_at(0);
    krc_put_be32(spoiled.data + size + 8, (uint32_t)(size + 70 - KRC_BATCH_PREFIX));
    krc_put_be32(spoiled.data + size + 23, (uint32_t)-1); /* last offset delta */
    read_from("t", 0, 0);
    sim_run(2000);
    check_handed_out("records 0-4\n"
                     "skipped 5 10\n"
                     "passed 5-9 skipped\n"
                     "records 10-14\n"
                     "caught up 15\n");
    krc_buffer_free(&spoiled);
}
END_TEST

/* Each length covers nearly the whole rest of the response, and krc has to compute its checksum. */
START_TEST(corrupt_lengths_cost_little_time)
{
    enum { PAIRS = 1000 };
    for (int i = 0; i < 2 * PAIRS; i++)
        put_plain(p, 1);
    spoil();
    for (size_t at = 0; at < spoiled.len; at += size_at(at) + size_at(at + size_at(at)))
        krc_put_be32(spoiled.data + at + 8, (uint32_t)(spoiled.len - at - KRC_BATCH_HEADER_V2));
    struct reader *r = read_from("t", 0, 0);
    sim.is_quiet = true;
    sim_run(2000);
    ck_assert_int_eq(r->error.code, KRC_E_CORRUPT);
    ck_assert_msg(strstr(r->error.message, "cannot be read beyond offset") != NULL, "%s",
                  r->error.message);
    ck_assert_int_lt(readers.records, 40);
    krc_buffer_free(&spoiled);
}
END_TEST

/* ---- Groups --------------------------------------------------------------------------------- */

static struct reader *read_group(void)
{
    put_plain(p, 10);
    p->committed = 5;
    struct reader *r = read_from("t", 0, KRC_STORED);
    r->asks_group = true;
    return r;
}

static void check_group(const char *handed_out)
{
    read_group();
    sim_run(5000);
    check_handed_out(handed_out);
}

static const char from_5[] = "records 5-9\ncaught up 10\n";

START_TEST(the_coordinator_is_not_available_yet)
{
    world_fail(KRC_API_FIND_COORDINATOR, -1, KRC_KAFKA_COORDINATOR_NOT_AVAILABLE, 3);
    check_group(from_5);
}
END_TEST

/* A note comes after five seconds, and then every thirty. */
START_TEST(the_coordinator_is_never_available)
{
    world_fail(KRC_API_FIND_COORDINATOR, -1, KRC_KAFKA_COORDINATOR_NOT_AVAILABLE, 1000);
    read_group();
    sim_run(4900);
    ck_assert_int_eq(said("note of "), 0);
    sim_run(60000);
    ck_assert_int_eq(said("note of "), 2);
    ck_assert_ptr_nonnull(strstr(sim.noted, "__consumer_offsets has too few replicas"));
}
END_TEST

START_TEST(the_coordinator_is_loading)
{
    world_fail(KRC_API_OFFSET_FETCH, -1, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 2);
    check_group(from_5);
}
END_TEST

START_TEST(another_coordinator)
{
    world_fail(KRC_API_OFFSET_FETCH, -1, KRC_KAFKA_NOT_COORDINATOR, 1);
    check_group(from_5);
    ck_assert_int_eq(sim.requests[KRC_API_FIND_COORDINATOR], 2);
}
END_TEST

/* The offsets are pending in a transaction. */
START_TEST(pending_offsets)
{
    world_fail(KRC_API_OFFSET_FETCH, 0, KRC_KAFKA_UNSTABLE_OFFSET_COMMIT, 3);
    check_group(from_5);
}
END_TEST

/* The transaction never ends: a note comes after five seconds, and then every thirty. */
START_TEST(offsets_that_stay_pending)
{
    char text[1000];
    p->is_pending = true;
    read_group();
    sim_run(4900);
    ck_assert_int_eq(said("note of "), 0);
    krc_cluster_describe(&sim.cluster, text, sizeof text);
    ck_assert_ptr_nonnull(
        strstr(text, "the committed offset of t-0 is pending in an open transaction"));
    sim_run(60000);
    ck_assert_int_eq(said("note of "), 2);
    ck_assert_ptr_nonnull(strstr(sim.noted, "of t-0 is pending in an open transaction"));
    p->is_pending = false;
    sim_run(5000);
    ck_assert_int_eq(readers.records, 5);
    krc_cluster_describe(&sim.cluster, text, sizeof text);
    ck_assert_ptr_null(strstr(text, "pending"));
}
END_TEST

START_TEST(no_permission_for_a_group)
{
    world_fail(KRC_API_FIND_COORDINATOR, -1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 9);
    check_group("fails at -1: KRC_E_REFUSED\n");
}
END_TEST

START_TEST(a_broker_without_coordinators)
{
    world_versions(KRC_API_FIND_COORDINATOR, -1, -1);
    check_group("fails at -1: KRC_E_REFUSED\n");
    ck_assert_ptr_nonnull(strstr(readers.list[0].error.message, "UNSUPPORTED_VERSION"));
}
END_TEST

START_TEST(no_permission_for_offsets)
{
    world_fail(KRC_API_OFFSET_FETCH, 0, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 9);
    check_group("fails at -1: KRC_E_REFUSED\n");
}
END_TEST

START_TEST(the_coordinator_disappears)
{
    struct reader *r = read_group();
    world.coordinator = 2;
    sim_run_until("FindCoordinator");
    sim_run(1);
    sim_down(2);
    sim_run(1000);
    ck_assert_int_eq(reader_position(r), -1);
    world.coordinator = 1;
    sim_run(5000);
    check_handed_out(from_5);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_partition_twice_in_a_response,
        a_partition_that_was_not_requested,
        metadata_with_a_partition_below_zero,
        brokers_that_move,
        closed_during_a_fetch,
        closed_during_a_query,
        closed_during_a_query_of_a_group,
        closed_at_any_time,
        a_removed_broker_with_completed_fetches,
        a_corrupt_batch,
        a_corrupt_batch_is_skipped,
        a_corrupt_last_offset,
        a_corrupt_length,
        corrupt_lengths_cost_little_time,
        the_coordinator_is_not_available_yet,
        the_coordinator_is_never_available,
        the_coordinator_is_loading,
        another_coordinator,
        pending_offsets,
        offsets_that_stay_pending,
        no_permission_for_a_group,
        a_broker_without_coordinators,
        no_permission_for_offsets,
        the_coordinator_disappears,
    };
    return run_tests("abuse", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
