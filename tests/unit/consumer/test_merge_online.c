/* What merging must respect when its batches come from a cluster. */
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "scan/scan.h"
#include "tests/support/online.h"

/* Lets a response hold about so many batches of one record. */
static void fetch_at_most(int batches)
{
    char size[24];
    put_plain(p1, 1);
    snprintf(size, sizeof size, "%zu", (size_t)batches * p1->log.len);
    set("max.partition.fetch.bytes", size);
    set("fetch.max.bytes", "1024");
    set("batch.merge.records", "100");
}

/* A merged batch holds no response, so only its own memory can stop the fetching. */
START_TEST(unreleased_merged_batches_stop_fetching)
{
    enum { RECORDS = 2000 };
    static krc_batch *held[RECORDS];
    struct krc_batch_info info = {0};
    int count = 0;
    fetch_at_most(8);
    set("buffered.max.bytes", "16384");
    for (int i = 0; i < RECORDS; i++)
        put_plain(p0, 1);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    while (krc_poll(handle, count > 0 ? 300 : SOON_MS, &held[count]) == 1)
        krc_batch_info(held[count++], &info);
    ck_assert(count < info.next_offset / 2 && info.next_offset < RECORDS / 2);
    while (count > 0)
        krc_release(held[--count]);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, held), 1);
}
END_TEST

/* That search begins by forgetting the high watermark. */
START_TEST(a_merge_does_not_begin_the_search_for_the_end_time)
{
    enum { LATER_MS = 300 };
    struct krc_position position;
    krc_batch *batch;
    set("batch.merge.records", "4");
    set("max.poll.records", "4");
    put_plain(p0, 6);
    put_plain(p0, 1);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_UNTIL_TIME(krc_now_ms() + LATER_MS));
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), 1);
    usleep(LATER_MS * 1000);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), 1);
    ck_assert_int_eq(krc_position(handle, "t", 0, &position), KRC_OK);
    ck_assert_int_eq(position.high_watermark, 7);
}
END_TEST

static void (*usual_edit)(enum krc_api_name api, void *response);

static void list_nothing_as_aborted(enum krc_api_name api, void *response)
{
    struct krc_fetch_response *fetched = response;
    usual_edit(api, response);
    if (api == KRC_API_FETCH && fetched->topic_count > 0)
        fetched->topics[0].partitions[0].aborted_count = 0;
}

/* The marker arrives after its transaction was delivered, and shows that this was wrong. */
START_TEST(a_late_marker_ends_the_batch)
{
    int64_t marker = 60 + _i;
    struct krc_batch_info info = {0};
    struct krc_event event;
    fetch_at_most(4);
    put_txn(p0, 7, 1);
    for (int64_t offset = 1; offset < marker; offset++)
        put_plain(p0, 1);
    put_abort(p0, 7);
    put_plain(p0, 1);
    usual_edit = world.edit;
    world.edit = list_nothing_as_aborted;
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    for (krc_batch *batch; info.next_offset < marker; krc_release(batch)) {
        ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), 1);
        krc_batch_info(batch, &info);
        ck_assert_int_eq(krc_event_next(handle, &event), 0);
    }
    ck_assert_int_eq(info.next_offset, marker);
    take_batch(0, marker + 1, marker + 1);
    ck_assert(krc_event_next(handle, &event) == 1 && event.type == KRC_EVENT_MISJUDGED);
}
END_TEST

static int count_batch(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                       krc_error *why)
{
    (void)arg, (void)batch, (void)info, (void)why;
    ++*(int *)owner;
    return KRC_OK;
}

START_TEST(tools_get_batches_as_they_are_stored)
{
    static const struct krc_scan_ops ops = {.batch = count_batch};
    int batches = 0;
    for (int i = 0; i < 5; i++)
        put_plain(p0, 2);
    set("batch.merge.records", "100");
    open_consumer();
    struct krc_scan scan = {.ops = &ops, .handle = handle};
    ck_assert_int_eq(krc_scan_add(&scan, "t", 0, 0, 10, &batches, &error), KRC_OK);
    ck_assert_int_eq(krc_scan_run(&scan, &error), KRC_OK);
    krc_scan_clear(&scan);
    ck_assert_int_eq(batches, 5);
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    take_batch(0, 0, 9); /* the application still gets them merged */
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/merge online", begin, end);
    tcase_add_test(tc, unreleased_merged_batches_stop_fetching);
    tcase_add_test(tc, a_merge_does_not_begin_the_search_for_the_end_time);
    tcase_add_loop_test(tc, a_late_marker_ends_the_batch, 0, 3);
    tcase_add_test(tc, tools_get_batches_as_they_are_stored);
    return end_tests("consumer/merge online", tc);
}
