/*
 * Reading from a cluster through the public API, and queries of offsets and topics.
 */
#include <krc-bindings.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tests/support/online.h"

/* ---- Reading -------------------------------------------------------------------------------- */

START_TEST(to_the_present_end)
{
    put_plain(p0, 5);
    put_txn(p0, 1, 3);
    put_abort(p0, 1);
    put_txn(p0, 2, 2);
    put_plain(p0, 4);
    set("window.wait.ms", "0");
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "0-4 !KRC_E_INCOMPLETE");
    ck_assert(krc_ended(handle));
    struct krc_position at = position(0);
    ck_assert_int_eq(at.position, 9);
    ck_assert_int_eq(at.last_stable_offset, 9);
    ck_assert_int_eq(at.high_watermark, 15);
    ck_assert_int_eq(at.log_end_offset, -1);
    ck_assert_int_eq(at.lag, 0);
    ck_assert_int_eq(at.undecided, 6);
    ck_assert_str_eq(consume_account(handle, "t", 0), "0-9: delivered 5, aborted 3, control 1");
}
END_TEST

START_TEST(a_poll_that_never_waits)
{
    krc_batch *batch = NULL;
    put_plain(p0, 5);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    for (int i = 0; i < SOON_MS && batch == NULL; i++) {
        ck_assert_int_ge(krc_poll(handle, 0, &batch), 0);
        usleep(1000);
    }
    ck_assert_ptr_nonnull(batch);
    krc_release(batch);
}
END_TEST

START_TEST(caught_up_after_a_marker)
{
    put_txn(p0, 1, 3);
    put_commit(p0, 1);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    take_batch(0, 0, 2);
    ck_assert_int_eq(wait_for(KRC_EVENT_CAUGHT_UP).from, 4);
    serve_lock();
    put_plain(p0, 2);
    serve_unlock();
    take_batch(0, 4, 5);
    ck_assert_int_eq(wait_for(KRC_EVENT_CAUGHT_UP).from, 6);
}
END_TEST

START_TEST(connections_that_may_never_be_idle)
{
    set("connections.max.idle.ms", "0");
    put_plain(p0, 5);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    take_batch(0, 0, 4);
}
END_TEST

START_TEST(connections_that_end)
{
    put_plain(p0, 5);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    take_batch(0, 0, 4);
    for (int i = 0; i < 3; i++) {
        serve_drop();
        nothing_within(20);
        serve_lock();
        put_plain(p0, 1);
        serve_unlock();
        take_batch(0, 5 + i, 5 + i);
    }
}
END_TEST

/* krc notices the reset when it sends, and must not raise SIGPIPE. */
START_TEST(connections_that_were_reset)
{
    put_plain(p0, 5);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    take_batch(0, 0, 4);
    serve_reset();
    ck_assert_int_eq(krc_seek(handle, "t", 0, KRC_EARLIEST, &error), KRC_OK);
    take_batch(0, 0, 4);
}
END_TEST

START_TEST(partitions_are_read_in_rotation)
{
    int seen[2] = {0, 0}, most = 0;
    put_plain(p0, 1);
    char size[24];
    snprintf(size, sizeof size, "%d", (int)p0->log.len + 1);
    for (int i = 0; i < 20; i++) {
        put_plain(p0, 1);
        put_plain(p1, 1);
    }
    set("max.partition.fetch.bytes", size);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    consume_assign(handle, "t", 1, KRC_EARLIEST, KRC_NO_END);
    while (seen[0] + seen[1] < 30) {
        krc_batch *batch;
        struct krc_batch_info info;
        ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), 1);
        krc_batch_info(batch, &info);
        seen[info.partition]++;
        most = abs(seen[0] - seen[1]) > most ? abs(seen[0] - seen[1]) : most;
        krc_release(batch);
    }
    ck_assert_int_le(most, 4);
}
END_TEST

/* ---- Seeking, pausing, releasing ------------------------------------------------------------- */

START_TEST(seek_and_pause)
{
    for (int i = 0; i < 4; i++)
        put_plain(p0, 5);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    take_batch(0, 0, 4);
    ck_assert_int_eq(krc_seek(handle, "t", 0, 12, &error), 0);
    take_batch(0, 12, 14);
    ck_assert_int_eq(krc_pause(handle, "t", 0), 0);
    nothing_within(100);
    ck_assert_int_eq(krc_resume(handle, "t", 0), 0);
    take_batch(0, 15, 19);
    ck_assert_int_eq(krc_seek(handle, "t", 0, KRC_EARLIEST, &error), 0);
    take_batch(0, 0, 4);
    ck_assert_int_eq(krc_seek(handle, "t", 0, KRC_LATEST, &error), 0);
    ck_assert_int_eq(wait_for(KRC_EVENT_CAUGHT_UP).from, 20);
    ck_assert_int_eq(krc_seek(handle, "t", 0, -7, &error), KRC_E_INVALID);
    ck_assert_int_eq(krc_seek(handle, "t", 9, 0, &error), KRC_E_NOT_FOUND);
    ck_assert_int_eq(krc_pause(handle, "u", 0), KRC_E_NOT_FOUND);
}
END_TEST

START_TEST(seek_after_the_end)
{
    put_plain(p0, 5);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "0-4");
    ck_assert_int_eq(krc_seek(handle, "t", 0, 3, &error), 0);
    ck_assert(!krc_ended(handle));
    ck_assert_str_eq(consume_all(handle), "3-4");
}
END_TEST

START_TEST(unassigned_with_unreleased_batches)
{
    put_plain(p0, 5);
    put_plain(p1, 5);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    krc_batch *batch = next_batch(0, 0, 4);
    ck_assert_int_eq(krc_unassign(handle, "t", 0), 0);
    ck_assert_int_eq(krc_unassign(handle, "t", 0), KRC_E_NOT_FOUND);
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    ck_assert_str_eq(info.topic, "t");
    consume_assign(handle, "t", 1, KRC_EARLIEST, KRC_NO_END);
    take_batch(1, 0, 4);
    krc_release(batch);
    consume_assign(handle, "t", 0, 2, KRC_NO_END);
    take_batch(0, 2, 4);
}
END_TEST

START_TEST(released_in_another_order)
{
    krc_batch *held[6];
    for (int i = 0; i < 6; i++)
        put_plain(p0, 2);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    for (int i = 0; i < 6; i++)
        held[i] = next_batch(0, 2 * i, 2 * i + 1);
    for (int i = 0; i < 6; i++)
        krc_release(held[(i * 5 + 3) % 6]);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 12, &error), 0);
    ck_assert_int_eq(position(0).acknowledged, 12);
}
END_TEST

/* Unreleased batches keep their responses in memory: krc fetches no more. */
START_TEST(unreleased_batches_stop_fetching)
{
    krc_batch *held[200];
    int count = 0;
    put_plain(p0, 1);
    char size[24];
    snprintf(size, sizeof size, "%d", (int)p0->log.len);
    set("fetch.max.bytes", "1024");
    set("max.partition.fetch.bytes", size);
    set("buffered.max.bytes", "8192");
    for (int i = 0; i < 199; i++)
        put_plain(p0, 1);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    while (krc_poll(handle, count > 2 ? 300 : SOON_MS, &held[count]) == 1)
        count++;
    ck_assert_int_gt(count, 2);
    ck_assert_int_lt(count, 100);
    for (int i = 0; i < count; i++)
        krc_release(held[i]);
    take_batch(0, count, count);
}
END_TEST

START_TEST(a_paused_partition_keeps_no_response)
{
    put_plain(p0, 1);
    put_plain(p1, 1);
    set("buffered.max.bytes", "1"); /* one response at a time */
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    take_batch(0, 0, 0);
    ck_assert_int_eq(krc_pause(handle, "t", 0), 0);
    consume_assign(handle, "t", 1, KRC_EARLIEST, KRC_NO_END);
    take_batch(1, 0, 0);
}
END_TEST

/* Requests that are due, such as heartbeats, do not wait for the end of a response. */
START_TEST(requests_are_sent_while_a_response_is_read_slowly)
{
    enum { BATCHES = 100 };
    for (int i = 0; i < BATCHES; i++)
        put_plain(p0, 1);
    set("metadata.max.age.ms", "100");
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_PRESENT_END);
    take_batch(0, 0, 0);
    int enough = serve_requests(KRC_API_METADATA) + 2;
    for (int i = 1; i < BATCHES && serve_requests(KRC_API_METADATA) < enough; i++) {
        usleep(50000);
        take_batch(0, i, i);
    }
    ck_assert_int_ge(serve_requests(KRC_API_METADATA), enough);
}
END_TEST

/* Reads eight partitions of almost 1 MiB each. */
static int fetches_of_a_large_topic(void)
{
    krc_batch *batch;
    serve_lock();
    struct world_topic *large = world_topic("large", 8);
    for (int i = 0; i < large->count; i++)
        while (large->partitions[i].log.len < 1000000)
            put_plain(&large->partitions[i], 100);
    serve_unlock();
    open_consumer();
    for (int i = 0; i < large->count; i++)
        consume_assign(handle, "large", i, 0, KRC_PRESENT_END);
    while (krc_poll(handle, SOON_MS, &batch) == 1)
        krc_release(batch);
    ck_assert(krc_ended(handle));
    return serve_requests(KRC_API_FETCH);
}

START_TEST(the_default_fetch_size_grows)
{
    ck_assert_int_le(fetches_of_a_large_topic(), 4);
}
END_TEST

START_TEST(a_configured_fetch_size_does_not_grow)
{
    set("fetch.max.bytes", "1048576");
    ck_assert_int_ge(fetches_of_a_large_topic(), 8);
}
END_TEST

static void *wake(void *arg)
{
    usleep(20000);
    krc_wakeup(arg);
    return NULL;
}

START_TEST(woken_from_another_thread)
{
    pthread_t thread;
    krc_batch *batch;
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    pthread_create(&thread, NULL, wake, handle);
    ck_assert_int_eq(krc_poll(handle, -1, &batch), 0);
    pthread_join(thread, NULL);
}
END_TEST

START_TEST(new_partitions)
{
    put_plain(p0, 2);
    topic->count = 1;
    set("metadata.max.age.ms", "50");
    open_consumer();
    ck_assert_int_eq(krc_subscribe(handle, "^t$", KRC_LATEST, KRC_NO_END, &error), 0);
    ck_assert_int_eq(wait_for(KRC_EVENT_CAUGHT_UP).from, 2);
    serve_lock();
    topic->count = 2;
    put_plain(p1, 3);
    serve_unlock();
    take_batch(1, 0, 2);
    struct krc_event event;
    do
        ck_assert_int_eq(krc_event_next(handle, &event), 1);
    while (event.type != KRC_EVENT_ASSIGNED);
    ck_assert_int_eq(event.partition, 1);
    ck_assert_int_eq(krc_subscribe(handle, "^(", KRC_LATEST, KRC_NO_END, &error), KRC_E_INVALID);
}
END_TEST

/* ---- Queries -------------------------------------------------------------------------------- */

static void await_metadata(int answers)
{
    for (int before = serve_requests(KRC_API_METADATA);
         serve_requests(KRC_API_METADATA) < before + answers;)
        nothing_within(10);
}

START_TEST(a_subscription_after_the_end)
{
    serve_lock();
    put_plain(world_topic("u", 1)->partitions, 5);
    serve_unlock();
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "");
    ck_assert_int_eq(krc_subscribe(handle, "u", KRC_EARLIEST, KRC_PRESENT_END, &error), 0);
    ck_assert(!krc_ended(handle));
    take_batch(0, 0, 4);
}
END_TEST

START_TEST(a_subscribed_topic_is_created_later)
{
    set("retry.backoff.max.ms", "100");
    open_consumer();
    ck_assert_int_eq(krc_subscribe(handle, "u", KRC_LATEST, KRC_NO_END, &error), 0);
    await_metadata(2);
    serve_lock();
    put_plain(world_topic("u", 1)->partitions, 5);
    serve_unlock();
    take_batch(0, 0, 4);
}
END_TEST

START_TEST(a_subscription_does_not_undo_krc_unassign)
{
    put_plain(p0, 5);
    set("metadata.max.age.ms", "20");
    open_consumer();
    ck_assert_int_eq(krc_subscribe(handle, "t", KRC_EARLIEST, KRC_NO_END, &error), 0);
    take_batch(0, 0, 4);
    ck_assert_int_eq(krc_unassign(handle, "t", 0), 0);
    await_metadata(3);
    ck_assert_int_eq(krc_unassign(handle, "t", 0), KRC_E_NOT_FOUND);
}
END_TEST

static void check_starts_at_the_end(const char *name)
{
    wait_for(KRC_EVENT_CAUGHT_UP);
    ck_assert_int_eq(consume_position(handle, name, 0).read.from, 5);
}

static void check_waits_for_the_leader(const char *subscription)
{
    put_plain(p0, 5);
    topic->count = 1;
    topic->error_code = KRC_KAFKA_LEADER_NOT_AVAILABLE;
    open_consumer();
    ck_assert_int_eq(krc_subscribe(handle, subscription, KRC_LATEST, KRC_NO_END, &error), 0);
    await_metadata(2);
    serve_lock();
    topic->error_code = 0;
    serve_unlock();
    check_starts_at_the_end("t");
}

START_TEST(a_topic_without_a_leader_is_not_new)
{
    check_waits_for_the_leader("t");
}
END_TEST

START_TEST(a_pattern_waits_for_a_topic_without_a_leader)
{
    check_waits_for_the_leader("^t");
}
END_TEST

START_TEST(a_topic_without_a_leader_does_not_hold_up_the_others)
{
    put_plain(p0, 5);
    topic->count = 1;
    world_topic("u", 1)->error_code = KRC_KAFKA_LEADER_NOT_AVAILABLE;
    open_consumer();
    ck_assert_int_eq(krc_subscribe(handle, "^[tu]", KRC_LATEST, KRC_NO_END, &error), 0);
    check_starts_at_the_end("t");
    serve_lock();
    put_plain(p1, 2);
    topic->count = 2;
    serve_unlock();
    take_batch(1, 0, 1); /* it is new, so it is read from its beginning */
}
END_TEST

START_TEST(a_topic_with_an_error_is_not_left_out_of_all_topics)
{
    topic->error_code = KRC_KAFKA_UNKNOWN_SERVER_ERROR;
    set("default.api.timeout.ms", "1000");
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), KRC_E_TIMEOUT);
    ck_assert_msg(strstr(error.message, "t: UNKNOWN_SERVER_ERROR") != NULL, "%s", error.message);
    ck_assert_int_eq(krc_load_topics(handle, (const char *[]){"t"}, 1, &error), KRC_E_TIMEOUT);
    ck_assert_msg(strstr(error.message, "t: UNKNOWN_SERVER_ERROR") != NULL, "%s", error.message);
}
END_TEST

START_TEST(a_topic_that_was_missing_before_the_subscription_is_not_new)
{
    const char *u = "u";
    set("retry.backoff.ms", "10");
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, &u, 1, &error), KRC_E_NOT_FOUND);
    serve_lock();
    put_plain(world_topic("u", 1)->partitions, 5);
    serve_unlock();
    ck_assert_int_eq(krc_subscribe(handle, "u", KRC_LATEST, KRC_NO_END, &error), 0);
    check_starts_at_the_end("u");
}
END_TEST

START_TEST(an_unassigned_topic_is_recreated)
{
    put_plain(p0, 5);
    set("metadata.max.age.ms", "20");
    open_consumer();
    ck_assert_int_eq(krc_subscribe(handle, "^t", KRC_EARLIEST, KRC_NO_END, &error), 0);
    take_batch(0, 0, 4);
    ck_assert_int_eq(krc_unassign(handle, "t", 0), 0);
    serve_lock();
    world_recreate(topic);
    put_plain(p0, 3);
    serve_unlock();
    take_batch(0, 0, 2);
}
END_TEST

START_TEST(a_new_partition_without_a_committed_offset)
{
    put_plain(p1, 4);
    topic->count = 1;
    set("metadata.max.age.ms", "20");
    set("auto.offset.reset", "latest");
    set("group.id", "g");
    open_consumer();
    ck_assert_int_eq(krc_subscribe(handle, "t", KRC_STORED, KRC_NO_END, &error), 0);
    wait_for(KRC_EVENT_CAUGHT_UP);
    serve_lock();
    topic->count = 2;
    serve_unlock();
    take_batch(1, 0, 3);
}
END_TEST

START_TEST(a_topic_that_was_created_just_before_the_end)
{
    put_plain(p0, 5);
    open_consumer();
    ck_assert_int_eq(krc_subscribe(handle, "^t", KRC_EARLIEST, KRC_UNTIL_TIME(5000), &error), 0);
    take_batch(0, 0, 4);
    serve_lock();
    put_plain(world_topic("t2", 1)->partitions, 3);
    serve_unlock();
    take_batch(0, 0, 2);
    nothing_within(SOON_MS);
    ck_assert(krc_ended(handle));
}
END_TEST

START_TEST(a_poll_at_the_end_runs_the_loop)
{
    set("metadata.max.age.ms", "20");
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "");
    await_metadata(2); /* else krc_descriptor would be ready for ever */
}
END_TEST

static void (*edit_of_server)(enum krc_api_name api, void *response);

static void append_after_the_first_offset(enum krc_api_name api, void *response)
{
    edit_of_server(api, response);
    if (api == KRC_API_LIST_OFFSETS && p0->end == 3)
        put(p0, (struct build_batch){.max_timestamp = INT64_C(1) << 50}, 4);
}

static void open_while_records_arrive(void)
{
    put_plain(p0, 3);
    serve_lock();
    edit_of_server = world.edit;
    world.edit = append_after_the_first_offset;
    serve_unlock();
    open_consumer();
}

START_TEST(records_arrive_while_a_time_is_looked_up)
{
    int64_t offset;
    open_while_records_arrive();
    ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), 0);
    ck_assert_int_eq(krc_offset_for_time(handle, "t", 0, INT64_C(1) << 40, &offset, &error), 0);
    ck_assert_int_eq(offset, 3);
}
END_TEST

START_TEST(records_arrive_during_a_reset_by_duration)
{
    set("auto.offset.reset", "by_duration:PT1H");
    set("group.id", "g");
    open_while_records_arrive();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    take_batch(0, 3, 6);
}
END_TEST

START_TEST(offsets_of_a_log)
{
    put_plain(p0, 5);
    put_txn(p0, 1, 2);
    p0->start = 3;
    open_consumer();
    const char *name = "t", *nobody = "nobody";
    ck_assert_msg(krc_load_topics(handle, &name, 1, &error) == 0, "%s", error.message);
    struct krc_log_offsets log;
    ck_assert_msg(krc_log_offsets(handle, "t", 0, &log, &error) == 0, "%s", error.message);
    ck_assert_int_eq(log.log_start_offset, 3);
    ck_assert_int_eq(log.last_stable_offset, 5);
    ck_assert_int_eq(log.high_watermark, 7);
    ck_assert_int_eq(log.log_end_offset, -1);
    struct krc_partition partition;
    ck_assert(krc_source_partition(handle, 1, &partition));
    ck_assert_int_eq(partition.partition, 1);
    ck_assert_int_eq(partition.leader, 1);
    ck_assert(!krc_source_partition(handle, 2, &partition));
    ck_assert_int_eq(krc_log_offsets(handle, "t", 5, &log, &error), KRC_E_NOT_FOUND);
    ck_assert_int_eq(krc_load_topics(handle, &nobody, 1, &error), KRC_E_NOT_FOUND);
    check_says(error.message, "nobody");
}
END_TEST

static void (*serves)(enum krc_api_name api, void *response);
static int32_t pages, last_page;

/* Page n has t-n, whose eligible leader is broker n + 2. */
static void turn_page(enum krc_api_name api, void *response)
{
    static int32_t eligible;
    static struct krc_described_partition partition;
    static struct krc_described_topic t;
    struct krc_describe_topic_partitions_response *r = response;
    serves(api, response);
    if (api != KRC_API_DESCRIBE_TOPIC_PARTITIONS)
        return;
    eligible = pages + 2;
    partition = (struct krc_described_partition){
        .index = pages, .eligible = &eligible, .eligible_count = 1};
    t = (struct krc_described_topic){
        .name = build_text("t"), .partitions = &partition, .partition_count = 1};
    *r = (struct krc_describe_topic_partitions_response){.topics = &t, .topic_count = 1};
    if (pages++ < last_page)
        r->next = (struct krc_topic_cursor){.topic = t.name, .partition = pages};
}

static int load_pages(int32_t last)
{
    const char *name = "t";
    serve_lock();
    serves = world.edit;
    world.edit = turn_page;
    pages = 0;
    last_page = last;
    serve_unlock();
    open_consumer();
    ck_assert_msg(krc_load_topics(handle, &name, 1, &error) == 0, "%s", error.message);
    return krc_load_eligible_leaders(handle, &error);
}

START_TEST(eligible_leaders_on_two_pages)
{
    struct krc_partition partition;
    ck_assert_int_eq(load_pages(1), KRC_OK);
    for (size_t i = 0; i < 2; i++) {
        ck_assert(krc_source_partition(handle, i, &partition));
        ck_assert_int_eq(partition.eligible_count, 1);
        ck_assert_int_eq(partition.eligible[0], partition.partition + 2);
    }
}
END_TEST

START_TEST(pages_that_never_end)
{
    set("default.api.timeout.ms", "2000");
    ck_assert_int_eq(load_pages(INT32_MAX), KRC_E_TIMEOUT);
    check_says(error.message, "DescribeTopicPartitions");
}
END_TEST

/* Each kind of offset needs another version of ListOffsets; the others are answered. */
START_TEST(offsets_that_old_brokers_do_not_report)
{
    put_plain(p0, 5);
    p0->start = 3;
    for (int16_t version = 6; version <= 9; version++) {
        struct krc_offset_query queries[] = {
            {.topic = "t", .kind = KRC_HIGH_WATERMARK},
            {.topic = "t", .kind = KRC_MAX_TIMESTAMP_OFFSET},
            {.topic = "t", .kind = KRC_EARLIEST_LOCAL_OFFSET},
            {.topic = "t", .kind = KRC_LATEST_TIERED_OFFSET},
        };
        static const int64_t offsets[] = {5, 4, 3, -1};
        static const char *const since[] = {"", "Kafka 3.0", "Kafka 3.5", "Kafka 3.9"};
        world_versions(KRC_API_LIST_OFFSETS, 1, version);
        open_consumer();
        ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), KRC_OK);
        ck_assert_int_eq(krc_list_offsets(handle, queries, 4, &error), KRC_OK);
        for (int i = 0; i < 4; i++) {
            bool is_old = version < 6 + i;
            ck_assert_int_eq(queries[i].error.code, is_old ? KRC_E_UNSUPPORTED : KRC_OK);
            ck_assert_int_eq(queries[i].offset, is_old ? -1 : offsets[i]);
            if (is_old)
                check_says(queries[i].error.message, since[i]);
        }
        krc_close(handle);
        handle = NULL;
    }
}
END_TEST

START_TEST(a_broker_that_does_not_answer)
{
    set("default.api.timeout.ms", "200");
    for (int i = 1; i < WORLD_NODES; i++)
        world.nodes[i].is_mute = true;
    open_consumer();
    const char *name = "t";
    ck_assert_int_eq(krc_load_topics(handle, &name, 1, &error), KRC_E_TIMEOUT);
    check_says(error.message, serve_address());
    check_says(error.message, "no response");
}
END_TEST

/* Errors come at once, without requests. */
START_TEST(invalid_topic_names)
{
    static const char *const names[] = {"../../t", "/t", ".", "..", "", "a b", "t\x1b[2J"};
    set("group.id", "g");
    open_consumer();
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const char *const topics[] = {"t", names[i]};
        ck_assert_int_eq(krc_assign(handle, names[i], 0, 0, KRC_NO_END, &error), KRC_E_INVALID);
        check_says(error.message, "is not a valid topic name");
        ck_assert_int_eq(krc_subscribe(handle, names[i], 0, KRC_NO_END, &error), KRC_E_INVALID);
        ck_assert_int_eq(krc_load_topics(handle, topics, 2, &error), KRC_E_INVALID);
        ck_assert_int_eq(krc_join(handle, topics, 2, &error), KRC_E_INVALID);
        for (const char *c = error.message; *c != '\0'; c++)
            ck_assert(*c >= ' ');
    }
    ck_assert_int_eq(serve_requests(KRC_API_METADATA), 0);
    const char *const topics[] = {"t"}; /* the failed calls had no effect */
    ck_assert_int_eq(krc_join(handle, topics, 1, &error), KRC_OK);
}
END_TEST

static void read_one_batch(void)
{
    put_plain(p0, 3);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    take_batch(0, 0, 2);
}

START_TEST(a_host_name_is_resolved)
{
    char server[32];
    snprintf(server, sizeof server, "localhost%s", strchr(serve_address(), ':'));
    set("bootstrap.servers", server);
    read_one_batch();
}
END_TEST

START_TEST(a_token_is_fetched_again_after_a_failure)
{
    char command[600];
    snprintf(command, sizeof command, "! mkdir '%s' 2>/dev/null && echo a.b",
             tempdir_path("tried"));
    world.sasl = (struct world_sasl){.mechanism = "OAUTHBEARER",
                                     .message = build_text("n,,\1auth=Bearer a.b\1\1")};
    set("security.protocol", "SASL_PLAINTEXT");
    set("sasl.mechanism", "OAUTHBEARER");
    set("sasl.oauthbearer.token.command", command);
    read_one_batch();
}
END_TEST

START_TEST(topics_that_the_cluster_refuses)
{
    topic->error_code = KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED;
    world_topic("u", 1)->error_code = KRC_KAFKA_INVALID_TOPIC_EXCEPTION;
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, (const char *[]){"t"}, 1, &error), KRC_E_REFUSED);
    check_says(error.message, "not authorized to read topic t");
    check_says(error.message, "check its spelling");
    ck_assert_int_eq(krc_load_topics(handle, (const char *[]){"u"}, 1, &error), KRC_E_NOT_FOUND);
}
END_TEST

START_TEST(a_refused_partition_is_read_as_soon_as_the_right_is_granted)
{
    krc_batch *batch;
    struct world_topic *other = world_topic("u", 1);
    topic->error_code = other->error_code = KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED;
    put_plain(p0, 3);
    put_plain(&other->partitions[0], 2);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    ck_assert_int_eq(krc_poll(handle, -1, &batch), KRC_E_REFUSED);
    ck_assert_int_eq(krc_seek(handle, "t", 0, KRC_EARLIEST, &error), KRC_OK);
    ck_assert_int_eq(krc_poll(handle, -1, &batch), KRC_E_REFUSED);
    ck_assert_int_eq(krc_load_topics(handle, (const char *[]){"u"}, 1, &error), KRC_E_REFUSED);

    serve_lock();
    topic->error_code = 0;
    serve_unlock();
    ck_assert_int_eq(krc_seek(handle, "t", 0, KRC_EARLIEST, &error), KRC_OK);
    take_batch(0, 0, 2);

    serve_lock();
    other->error_code = 0;
    serve_unlock();
    consume_assign(handle, "u", 0, KRC_EARLIEST, KRC_NO_END);
    take_batch(0, 0, 1);
}
END_TEST

/* A missed wake-up hangs this test, and a busy loop exceeds the count. */
START_TEST(in_any_event_loop)
{
    krc_batch *batch;
    int records = 0, timeout_ms;
    put_plain(p0, 1);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    for (int waits = 0; records < 5; waits++) {
        for (; krc_poll(handle, 0, &batch) == 1; records++) {
            krc_release(batch);
            serve_drop();
            serve_lock();
            put_plain(p0, 1);
            serve_unlock();
        }
        struct pollfd readable = {.fd = krc_descriptor(handle, &timeout_ms), .events = POLLIN};
        ck_assert_int_ge(poll(&readable, 1, timeout_ms), 0);
        ck_assert_int_lt(waits, 1000);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        in_any_event_loop,
        to_the_present_end,
        a_poll_that_never_waits,
        caught_up_after_a_marker,
        connections_that_may_never_be_idle,
        connections_that_end,
        connections_that_were_reset,
        partitions_are_read_in_rotation,
        seek_and_pause,
        seek_after_the_end,
        unassigned_with_unreleased_batches,
        released_in_another_order,
        unreleased_batches_stop_fetching,
        a_paused_partition_keeps_no_response,
        requests_are_sent_while_a_response_is_read_slowly,
        the_default_fetch_size_grows,
        a_configured_fetch_size_does_not_grow,
        woken_from_another_thread,
        new_partitions,
        a_subscription_after_the_end,
        a_subscribed_topic_is_created_later,
        a_subscription_does_not_undo_krc_unassign,
        a_topic_without_a_leader_is_not_new,
        a_pattern_waits_for_a_topic_without_a_leader,
        a_topic_without_a_leader_does_not_hold_up_the_others,
        a_topic_with_an_error_is_not_left_out_of_all_topics,
        a_topic_that_was_missing_before_the_subscription_is_not_new,
        an_unassigned_topic_is_recreated,
        a_new_partition_without_a_committed_offset,
        a_topic_that_was_created_just_before_the_end,
        a_poll_at_the_end_runs_the_loop,
        records_arrive_while_a_time_is_looked_up,
        records_arrive_during_a_reset_by_duration,
        offsets_of_a_log,
        eligible_leaders_on_two_pages,
        pages_that_never_end,
        offsets_that_old_brokers_do_not_report,
        a_broker_that_does_not_answer,
        invalid_topic_names,
        a_host_name_is_resolved,
        a_token_is_fetched_again_after_a_failure,
        topics_that_the_cluster_refuses,
        a_refused_partition_is_read_as_soon_as_the_right_is_granted,
    };
    return run_tests("consumer/online", tests, sizeof tests / sizeof *tests, begin, end);
}
