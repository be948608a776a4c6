/*
 * What the look-ups of a consumer cost: requests, bytes, and their share of the timeout.
 */
#include <unistd.h>

#include "tests/support/online.h"

static void (*add_ports)(enum krc_api_name api, void *response);
static size_t fetched_bytes;
static unsigned delay_us;

static void watch(enum krc_api_name api, void *response)
{
    const struct krc_fetch_response *r = response;
    add_ports(api, response);
    for (int32_t t = 0; api == KRC_API_FETCH && t < r->topic_count; t++)
        for (int32_t i = 0; i < r->topics[t].partition_count; i++)
            fetched_bytes += r->topics[t].partitions[i].records.len;
    usleep(delay_us);
}

static void open_watched(void)
{
    serve_lock();
    add_ports = world.edit;
    world.edit = watch;
    fetched_bytes = delay_us = 0;
    serve_unlock();
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), KRC_OK);
}

/* `producer` 0: outside of a transaction. */
static void put_at(struct world_partition *p, int64_t time_ms, int64_t producer, int32_t count)
{
    put(p,
        (struct build_batch){.base_timestamp = time_ms,
                             .max_timestamp = time_ms,
                             .transactional = producer != 0,
                             .producer_id = producer},
        count);
}

static void find_time(struct krc_offset_query *queries, const char *name, int32_t count)
{
    for (int32_t i = 0; i < count; i++)
        queries[i] = (struct krc_offset_query){
            .topic = name, .partition = i, .kind = KRC_OFFSET_FOR_TIME, .timestamp_ms = 500};
    ck_assert_msg(krc_list_offsets(handle, queries, (size_t)count, &error) == KRC_OK, "%s",
                  error.message);
}

START_TEST(only_a_large_batch_that_is_aborted_is_downloaded)
{
    enum { LARGE = 10000 };
    struct krc_offset_query queries[8];
    struct world_partition *p = world_topic("large", 8)->partitions;
    for (int i = 0; i < 8; i++) {
        put_at(&p[i], 100, 0, 5);
        put_at(&p[i], 900, i < 6 ? 0 : 1, LARGE);
    }
    put_commit(&p[6], 1);
    put_abort(&p[7], 1);
    put_at(&p[7], 100, 0, 5);
    put_at(&p[7], 900, 0, 1);
    open_watched();
    find_time(queries, "large", 8);
    for (int i = 0; i < 8; i++)
        ck_assert_int_eq(queries[i].offset, i < 7 ? 5 : p[7].end - 1);
    serve_lock();
    ck_assert_uint_lt(fetched_bytes,
                      4 * p->log.len); /* a broker sends one batch for each request */
    serve_unlock();
}
END_TEST

/* Each response is in time, but twenty of them cannot be. */
START_TEST(the_timeout_limits_a_whole_search)
{
    int64_t offset;
    put_at(p0, 900, 1, 1);
    put_abort(p0, 1);
    for (int i = 0; i < 20; i++)
        put_at(p0, 100, 0, 200);
    set("max.partition.fetch.bytes", "1000");
    open_watched();
    serve_lock();
    delay_us = 50000;
    serve_unlock();
    krc_swap_timeout(handle, 400);
    ck_assert_int_eq(krc_offset_for_time(handle, "t", 0, 500, &offset, &error), KRC_E_TIMEOUT);
    krc_swap_timeout(handle, 60000);
    ck_assert_int_eq(krc_offset_for_time(handle, "t", 0, 500, &offset, &error), KRC_OK);
    ck_assert_int_eq(offset, p0->end);
}
END_TEST

START_TEST(a_failing_partition_does_not_use_up_the_time_of_others)
{
    struct krc_offset_query queries[2];
    put_at(p0, 100, 0, 5);
    put_at(p0, 900, 0, 5);
    world_fail_for_ever(KRC_API_LIST_OFFSETS, 1, KRC_KAFKA_OFFSET_NOT_AVAILABLE, 1);
    open_watched();
    krc_swap_timeout(handle, 2500);
    find_time(queries, "t", 2);
    ck_assert_int_eq(queries[0].offset, 5);
    ck_assert_int_eq(queries[1].error.code, KRC_E_TIMEOUT);
}
END_TEST

START_TEST(missing_partitions_share_their_requests)
{
    enum { COUNT = 24 };
    static const char *const names[] = {"t", "missing", "absent"};
    struct krc_committed_query queries[COUNT];
    for (int i = 0; i < COUNT; i++)
        queries[i] = (struct krc_committed_query){.topic = names[i % 3], .partition = i};
    p0->committed = 7;
    set("group.id", "g");
    open_consumer();
    ck_assert_int_eq(krc_list_committed(handle, queries, COUNT, &error), KRC_OK);
    for (int i = 0; i < COUNT; i++)
        ck_assert_int_eq(queries[i].offset, i == 0 ? 7 : -1);
    ck_assert_int_lt(serve_requests(KRC_API_METADATA), COUNT);
}
END_TEST

/* Between lists of all topics that lack a wanted one, the pauses double. */
START_TEST(a_call_does_not_wait_out_the_pauses_for_a_missing_topic)
{
    set("retry.backoff.ms", "1");
    set("retry.backoff.max.ms", "1");
    open_watched();
    for (int i = 0; i < 20; i++)
        ck_assert_int_eq(krc_load_topics(handle, &(const char *){"missing"}, 1, &error),
                         KRC_E_NOT_FOUND);
}
END_TEST

static void open_with_long_backoff(void)
{
    set("retry.backoff.ms", "600000");
    set("retry.backoff.max.ms", "600000");
    open_watched();
}

START_TEST(each_call_asks_a_healthy_cluster_at_once)
{
    open_with_long_backoff();
    int before = serve_requests(KRC_API_METADATA);
    for (int i = 0; i < 20; i++)
        ck_assert_int_eq(krc_load_topics(handle, &(const char *){"t"}, 1, &error), KRC_OK);
    ck_assert_int_eq(serve_requests(KRC_API_METADATA), before + 20);
}
END_TEST

START_TEST(calls_back_off_from_a_failing_cluster)
{
    open_with_long_backoff();
    int before = serve_requests(KRC_API_METADATA);
    serve_lock();
    world.faults[world.fault_count++] =
        (struct world_fault){KRC_API_METADATA, -1, KRC_KAFKA_REQUEST_TIMED_OUT, 1000, .every = 1};
    serve_unlock();
    krc_swap_timeout(handle, 20);
    for (int i = 0; i < 10; i++)
        ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), KRC_E_TIMEOUT);
    ck_assert_int_le(serve_requests(KRC_API_METADATA), before + 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {only_a_large_batch_that_is_aborted_is_downloaded,
                                  the_timeout_limits_a_whole_search,
                                  a_failing_partition_does_not_use_up_the_time_of_others,
                                  missing_partitions_share_their_requests,
                                  a_call_does_not_wait_out_the_pauses_for_a_missing_topic,
                                  each_call_asks_a_healthy_cluster_at_once,
                                  calls_back_off_from_a_failing_cluster};
    return run_tests("consumer/lookups", tests, sizeof tests / sizeof *tests, begin, end);
}
