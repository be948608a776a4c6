/*
 * Where a merged batch ends, and what it holds.  These tests judge the mutants of consumer/merge.c.
 */
#include <krc-bindings.h>
#include <stdio.h>

#include "consumer/merge.h"
#include "consumer/private.h"
#include "tests/support/consume.h"
#include "tests/support/makelog.h"
#include "tests/support/no_memory.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

enum { OVERHEAD = sizeof(struct krc_record) + sizeof(struct krc_delivery), KB = 1024 };

static krc *handle;
static int64_t log_end;

static void add(struct build_batch batch, int32_t count)
{
    batch.base_offset = log_end;
    build_plain_batch(&make_bytes, &batch, count);
    log_end += count;
}

static void add_plain(int batches, int32_t count)
{
    while (batches-- > 0)
        add((struct build_batch){0}, count);
}

/* Adds one record that takes `size` bytes of a merged batch. */
static void add_sized(size_t size, int codec)
{
    static uint8_t zeros[4 * KRC_MERGED_BYTES_MAX];
    struct build_record record = {.value = {zeros, size - OVERHEAD}};
    build_batch(&make_bytes,
                &(struct build_batch){log_end++, .codec = codec, .records = &record, .count = 1});
}

static void add_transaction(int32_t count, int outcome)
{
    make_batch(log_end, count, 7);
    make_marker(log_end + count, 7, outcome);
    log_end += count + 1;
}

static void open_with(const char *name, const char *value)
{
    if (make_bytes.len > 0)
        make_segment(0);
    krc_close(handle);
    handle = consume_open(tempdir_path("data"), "batch.merge.records", "500", name, value, NULL);
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
}

/* Returns the number of records in each batch, and the events and errors between them. */
static const char *poll_all(void)
{
    static char text[200];
    char *at = text;
    while (!krc_ended(handle)) {
        krc_batch *batch;
        struct krc_batch_info info;
        int count = 0, rc = krc_poll(handle, 0, &batch);
        for (struct krc_event event; krc_event_next(handle, &event) == 1;)
            if (event.type != KRC_EVENT_CAUGHT_UP)
                at += sprintf(at, " %s", krc_event_name(event.type));
        if (rc < 0)
            at += sprintf(at, " %s", krc_code_name(rc));
        if (rc != 1)
            continue;
        krc_batch_info(batch, &info);
        for (struct krc_record record; krc_next(batch, &record) == 1;)
            count++;
        ck_assert_int_eq(count, info.records);
        ck_assert_uint_le(batch->copies.capacity, KRC_MERGED_BYTES_MAX);
        at += sprintf(at, " %d", count);
        krc_done(batch);
    }
    return text + 1;
}

#define EXPECT(name, value, batches) ck_assert_str_eq((open_with(name, value), poll_all()), batches)

START_TEST(it_ends_with_enough_records)
{
    add_plain(7, 3);
    EXPECT(NULL, NULL, "21");
    EXPECT("batch.merge.records", "0", "3 3 3 3 3 3 3");
    EXPECT("batch.merge.records", "9", "9 9 3");
    EXPECT("batch.merge.records", "10", "12 9");
    EXPECT("max.poll.records", "9", "9 9 3");
    EXPECT("max.poll.records", "8", "6 6 6 3");
}
END_TEST

START_TEST(the_rest_of_a_sliced_batch_begins_the_next_one)
{
    add_plain(1, 1);
    add((struct build_batch){.codec = KRC_ZSTD}, 10);
    add_plain(3, 1);
    EXPECT("max.poll.records", "4", "1 4 4 4 1");
}
END_TEST

START_TEST(it_ends_with_enough_bytes)
{
    for (size_t excess = 0; excess < 2; excess++) {
        add_sized(KB, KRC_NONE);
        add_sized(KRC_MERGED_BYTES_MAX - KB + excess, KRC_NONE);
    }
    EXPECT(NULL, NULL, "2 1 1");
}
END_TEST

START_TEST(it_opens_no_batch_in_vain)
{
    add_plain(2, 3);
    add_sized((size_t)600 * KB, KRC_ZSTD);
    add_sized((size_t)600 * KB, KRC_ZSTD);
    EXPECT("max.poll.records", "5", "3 4 1");
    for (int64_t start = 0; start <= 6; start += 6) {
        krc_batch *batch;
        open_with("max.poll.records", "5");
        ck_assert_int_eq(krc_seek(handle, "t", 0, start, NULL), KRC_OK);
        ck_assert_int_eq(krc_poll(handle, 0, &batch), 1);
        ck_assert_uint_eq(handle->merger.scratch.capacity + batch->copies.capacity, 0);
    }
}
END_TEST

START_TEST(it_decompresses_no_more_than_can_fit)
{
    add_sized(KB, _i);
    add_sized(KB, _i);
    add_sized((size_t)4 * KRC_MERGED_BYTES_MAX, _i);
    EXPECT(NULL, NULL, "2 1");
    ck_assert_uint_le(handle->merger.scratch.capacity, KRC_MERGED_BYTES_MAX);
}
END_TEST

START_TEST(it_passes_markers_aborted_records_and_compacted_offsets)
{
    add_transaction(1, COMMIT);
    add_transaction(9, ABORT);
    log_end += 3;
    add_transaction(1, COMMIT);
    make_batch(log_end, 1, 7); /* this transaction is open */
    krc_batch *batch;
    struct krc_event event;
    open_with("log.gaps", "compacted");
    ck_assert(krc_poll(handle, 0, &batch) == 1 && krc_event_next(handle, &event) == 0);
    ck_assert_int_eq(batch->assigned->tracker.offsets.state, KRC_FETCHING); /* it has not ended */
    EXPECT("log.gaps", "compacted", "2");
    ck_assert_str_eq(consume_account(handle, "t", 0),
                     "0-17: delivered 2, aborted 9, control 3, absent 3");
}
END_TEST

START_TEST(aborted_records_do_not_count)
{
    add_transaction(1, COMMIT);
    add_transaction(9, ABORT);
    add_transaction(1, COMMIT);
    EXPECT("max.poll.records", "5", "2");
}
END_TEST

START_TEST(it_ends_before_another_epoch_or_type_of_timestamp)
{
    add_plain(2, 1);
    for (int i = 0; i < 7; i++)
        add((struct build_batch){.leader_epoch = 1, .log_append_time = i >= 3}, 1);
    EXPECT(NULL, NULL, "2 3 4");
}
END_TEST

START_TEST(it_ends_before_a_loss_or_an_error)
{
    add_plain(2, 1);
    log_end++;
    add_plain(3, 1);
    build_batch_of(
        &make_bytes,
        &(struct build_batch){log_end++, .count = 1, .records = &(struct build_record){0}},
        build_text("no records here"));
    add_plain(4, 1);
    EXPECT(NULL, NULL, "2 lost 3 KRC_E_CORRUPT KRC_E_INCOMPLETE");
    EXPECT("skip.corrupt.batches", "true", "2 lost 3 skipped 4");
}
END_TEST

START_TEST(old_formats_say_late_how_many_records_they_have)
{
    struct krc_buffer set = {0};
    for (int offset = 0; offset < 2; offset++)
        build_message(&set, 1, offset, 5, 0, build_text("k"), build_text("v"));
    for (int last = 1; last < 6; last += 2)
        build_wrapper(&make_bytes, 1, last, 5, KRC_GZIP, (struct krc_bytes){set.data, set.len});
    krc_buffer_free(&set);
    EXPECT("max.poll.records", "5", "4 2");
}
END_TEST

/* A checkpoint looks ahead as a merge does.  The wrapper's offset is damaged, which only the next
 * batch shows. */
START_TEST(looking_ahead_does_not_turn_corruption_into_a_loss)
{
    struct krc_buffer set = {0};
    struct krc_checkpoint saved;
    krc_batch *batch;
    build_message(&set, 0, 0, 0, 0, build_text("k"), build_text("v"));
    build_wrapper(&make_bytes, 0, 128, 0, KRC_GZIP, (struct krc_bytes){set.data, set.len});
    krc_buffer_free(&set);
    for (int offset = 1; offset < 200; offset++)
        build_message(&make_bytes, 0, offset, 0, 0, build_text("k"), build_text("v"));
    open_with(NULL, NULL);
    ck_assert_int_eq(krc_poll(handle, 0, &batch), 1);
    ck_assert_int_eq(krc_checkpoint(handle, "t", 0, &saved, NULL), KRC_OK);
    ck_assert_str_eq(poll_all(), "KRC_E_CORRUPT KRC_E_INCOMPLETE");
}
END_TEST

START_TEST(kafka_07_is_not_merged)
{
    for (int i = 0; i < 2; i++)
        build_message_07(&make_bytes, KRC_NONE, build_text("value"));
    tempdir_write("data/t-0/00000000000000000000.kafka", make_bytes.data, make_bytes.len);
    make_bytes.len = 0;
    EXPECT("log.format", "0.7", "1 1");
}
END_TEST

static void check_field(struct krc_bytes all, struct krc_span span, struct krc_bytes got,
                        struct krc_bytes wanted)
{
    ck_assert((got.data == NULL) == (wanted.data == NULL) &&
              (span.start < 0) == (wanted.data == NULL));
    ck_assert(got.len == wanted.len && span.end - span.start == (int64_t)wanted.len);
    if (wanted.len > 0)
        ck_assert(got.data == all.data + span.start && memcmp(got.data, wanted.data, got.len) == 0);
}

START_TEST(records_keep_their_fields)
{
    const struct krc_header header = {build_text("name"), build_text("text")};
    const struct build_record records[] = {
        {.key = build_text("key"), .value = build_text("")},
        {.value = build_text("values"), .headers = &header, .header_count = 1},
        {.key = build_text("")}};
    struct krc_record_spans spans[3];
    struct krc_record got;
    krc_batch *batch;
    for (int i = 0; i < 9; i++)
        build_batch(&make_bytes, &(struct build_batch){i, .codec = _i, .base_timestamp = 50 + i,
                                                       .records = &records[i % 3], .count = 1});
    open_with("batch.merge.records", "3");
    ck_assert_int_eq(krc_poll(handle, 0, &batch), 1);
    krc_done(batch);
    ck_assert_int_eq(krc_poll(handle, 0, &batch), 1);
    ck_assert_str_eq(poll_all(), "3");
    struct krc_bytes all = krc_batch_spans(batch, spans);
    for (int i = 0; i < 3; i++) {
        ck_assert(krc_next(batch, &got) == 1 && got.offset == 3 + i && got.timestamp_ms == 53 + i);
        check_field(all, spans[i].key, got.key, records[i].key);
        check_field(all, spans[i].value, got.value, records[i].value);
        check_field(all, spans[i].headers, got.headers, build_text(i == 1 ? "\bname\btext" : ""));
    }
}
END_TEST

START_TEST(a_lack_of_memory_only_ends_the_batch)
{
    int shortened = 0;
    add_plain(1, 500);
    add_plain(6, 1);
    for (int allocation = 1; failing_allocation == 0; allocation++) {
        krc_batch *batch;
        open_with(NULL, NULL);
        ck_assert_int_eq(krc_poll(handle, 0, &batch), 1);
        krc_done(batch); /* the next batch reuses its memory */
        failing_allocation = allocation;
        const char *counts = poll_all();
        bool is_short = strlen(counts) == 3 && counts[0] - '0' + counts[2] - '0' == 6;
        shortened += is_short;
        ck_assert_msg(is_short || strcmp(counts, "6") == 0, "%s", counts);
    }
    failing_allocation = 0;
    ck_assert_int_ge(shortened, 3);
}
END_TEST

static void teardown(void)
{
    krc_close(handle);
    handle = NULL;
    log_end = 0;
    make_teardown();
}

int main(void)
{
    TCase *tc = begin_tests("consumer/merge", make_setup, teardown);
    tcase_add_test(tc, it_ends_with_enough_records);
    tcase_add_test(tc, the_rest_of_a_sliced_batch_begins_the_next_one);
    tcase_add_test(tc, it_ends_with_enough_bytes);
    tcase_add_test(tc, it_opens_no_batch_in_vain);
    tcase_add_loop_test(tc, it_decompresses_no_more_than_can_fit, KRC_NONE, KRC_ZSTD + 1);
    tcase_add_test(tc, it_passes_markers_aborted_records_and_compacted_offsets);
    tcase_add_test(tc, aborted_records_do_not_count);
    tcase_add_test(tc, it_ends_before_another_epoch_or_type_of_timestamp);
    tcase_add_test(tc, it_ends_before_a_loss_or_an_error);
    tcase_add_test(tc, old_formats_say_late_how_many_records_they_have);
    tcase_add_test(tc, looking_ahead_does_not_turn_corruption_into_a_loss);
    tcase_add_test(tc, kafka_07_is_not_merged);
    tcase_add_loop_test(tc, records_keep_their_fields, KRC_NONE, KRC_ZSTD + 1);
    tcase_add_test(tc, a_lack_of_memory_only_ends_the_batch);
    return end_tests("consumer/merge", tc);
}
