/*
 * The builder of batches, whose bytes must be those of the tests' own builder.
 */
#include <stdio.h>

#include "batches/builder.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

#define COUNT(array) (int32_t)(sizeof(array) / sizeof *(array))

static struct krc_builder builder;
static struct krc_codecs *codecs;
static struct krc_buffer wanted, scratch, headers, plain, packed;
static const uint8_t zeros[8192];

static void setup(void)
{
    codecs = krc_codecs_new();
    builder = (struct krc_builder){0};
}

static void teardown(void)
{
    struct krc_buffer *all[] = {&builder.plain, &wanted, &scratch, &headers, &plain, &packed};
    for (int i = 0; i < COUNT(all); i++)
        krc_buffer_free(all[i]);
    krc_codecs_free(codecs);
}

/* -1: null. */
static struct krc_bytes sized(int len)
{
    return len < 0 ? (struct krc_bytes){0} : (struct krc_bytes){zeros, (size_t)len};
}

static void check_bytes(const uint8_t *data, size_t len, const struct krc_buffer *expected)
{
    ck_assert_uint_eq(len, expected->len);
    ck_assert_mem_eq(data, expected->data, len);
}

/* Only the first record has its offset, because the builder numbers the others. */
static void add(const struct build_batch *batch, int32_t i)
{
    const struct build_record *r = &batch->records[i];
    headers.len = 0;
    for (int32_t h = 0; h < r->header_count; h++)
        ck_assert_int_eq(krc_header_append(&headers, &r->headers[h], NULL), KRC_OK);
    struct krc_record record = {.offset = i == 0 ? batch->base_offset : -1,
                                .timestamp_ms = batch->base_timestamp + r->timestamp_delta,
                                .key = r->key,
                                .value = r->value,
                                .header_count = r->header_count,
                                .headers = {headers.data, headers.len}};
    ck_assert_int_eq(krc_builder_add(&builder, &record, NULL), KRC_OK);
}

/* Returns whether the codec was used. */
static bool check_batch(struct build_batch batch, int codec)
{
    struct krc_bytes made;
    for (int32_t i = 0; i < batch.count; i++)
        add(&batch, i);
    ck_assert_int_eq(krc_builder_finish(&builder, codecs, codec, &scratch, &made, NULL), KRC_OK);

    wanted.len = plain.len = 0;
    build_records(&plain, batch.records, batch.count);
    struct krc_bytes payload = {plain.data, plain.len};
    if (codec != KRC_NONE) {
        ck_assert_int_eq(krc_compress(codecs, codec, 1, payload, &packed, NULL), KRC_OK);
        batch.codec = packed.len < plain.len ? codec : KRC_NONE;
    }
    if (batch.codec != KRC_NONE)
        payload = (struct krc_bytes){packed.data, packed.len};
    batch.last_delta = batch.count - 1;
    batch.leader_epoch = batch.base_sequence = batch.producer_epoch = -1;
    build_batch_of(&wanted, &batch, payload);
    check_bytes(made.data, made.len, &wanted);
    return batch.codec != KRC_NONE;
}

START_TEST(lengths_of_each_width)
{
    static const int lengths[] = {-1, 0, 1, 57, 58, 63, 64, 65, 8191, 8192};
    for (int k = 0; k < COUNT(lengths); k++)
        for (int v = 0; v < COUNT(lengths); v++) {
            struct krc_header header = {sized(abs(lengths[v])), sized(lengths[k])};
            struct build_record r = {0, 0, sized(lengths[k]), sized(lengths[v]), &header, k % 2};
            check_batch((struct build_batch){.base_offset = k, .records = &r, .count = 1},
                        KRC_NONE);
        }
    ck_assert_uint_eq(scratch.capacity, 0);
}
END_TEST

START_TEST(timestamps_in_any_order)
{
    static const int64_t deltas[] = {-1, 1, 63, 64, -64, -65, 8192, INT64_MAX - 1000, INT64_MIN};
    for (int i = 0; i < COUNT(deltas); i++) {
        const struct build_record records[] = {
            {0}, {.offset_delta = 1, .timestamp_delta = deltas[i]}, {.offset_delta = 2}};
        check_batch((struct build_batch){.base_offset = INT64_MAX - 9,
                                         .base_timestamp = 1000,
                                         .max_timestamp = 1000 + (deltas[i] > 0 ? deltas[i] : 0),
                                         .records = records,
                                         .count = 3},
                    KRC_NONE);
    }
}
END_TEST

START_TEST(many_records_and_headers)
{
    static struct build_record records[600];
    static char texts[COUNT(records)][32];
    struct krc_header many[65];
    for (int i = 0; i < COUNT(many); i++)
        many[i] = (struct krc_header){build_text("name"), sized(i - 1)};
    for (int i = 0; i < COUNT(records); i++) {
        snprintf(texts[i], sizeof texts[i], "order %d of %d", i * i * i, i % 7);
        records[i] = (struct build_record){i, 0, sized(-1), build_text(texts[i]), many, i % 66};
    }
    struct build_batch batch = {.records = records, .count = COUNT(records)};
    ck_assert(check_batch(batch, KRC_GZIP));
    ck_assert(check_batch(batch, KRC_ZSTD));
    ck_assert(!check_batch(batch, KRC_NONE));
}
END_TEST

START_TEST(a_codec_is_used_only_if_it_saves_bytes)
{
    static const int both[] = {KRC_GZIP, KRC_ZSTD};
    for (int i = 0; i < COUNT(both); i++) {
        struct build_record r = {.value = sized(0)};
        while (!check_batch((struct build_batch){.records = &r, .count = 1}, both[i]))
            ck_assert_uint_lt(++r.value.len, 200);
        ck_assert_uint_gt(r.value.len, 0);
    }
}
END_TEST

START_TEST(a_record_fits_if_it_would_with_the_longest_numbers)
{
    enum { LONGEST = 1 + 10 + 5 * 5 }; /* attributes, timestamp, and five numbers of 32 bits */
    struct krc_record r = {.key = sized(3), .value = sized(20), .headers = sized(100)};
    ck_assert(krc_builder_fits(&builder, &r, 0));
    ck_assert_int_eq(krc_builder_add(&builder, &r, NULL), KRC_OK);
    size_t size = builder.plain.len + LONGEST + 123;
    ck_assert(krc_builder_fits(&builder, &r, size));
    ck_assert(!krc_builder_fits(&builder, &r, size - 1));
}
END_TEST

START_TEST(a_stamp_replaces_all_that_the_broker_and_the_producer_wrote)
{
    const struct build_record record = {.value = sized(5)};
    for (int i = 0; i < 4; i++) {
        struct krc_batch_stamp stamp = {0x0102030405060708, 0x090a, 0x0b0c0d0e, i & 1};
        struct build_batch batch = {.codec = i & 2 ? KRC_ZSTD : KRC_NONE,
                                    .base_timestamp = 0x7172737475767778,
                                    .max_timestamp = 0x7172737475767779,
                                    .records = &record,
                                    .count = 1};
        struct build_batch stored = batch;
        stored.base_offset = stored.producer_id = stored.leader_epoch = 77;
        stored.log_append_time = stored.delete_horizon = stored.transactional = true;
        plain.len = wanted.len = 0;
        build_batch(&plain, &stored);
        plain.data[21] = 0xff; /* the unused half of the attributes */
        krc_batch_stamp(plain.data, plain.len, &stamp);

        batch.leader_epoch = -1;
        batch.producer_id = stamp.producer_id;
        batch.producer_epoch = stamp.producer_epoch;
        batch.base_sequence = stamp.base_sequence;
        batch.transactional = stamp.is_transactional;
        build_batch(&wanted, &batch);
        check_bytes(plain.data, plain.len, &wanted);
    }
}
END_TEST

START_TEST(an_origin_sets_the_epoch_and_the_type_of_timestamps)
{
    for (int appends = 0; appends < 2; appends++) {
        struct build_batch batch = {.base_offset = 5, .leader_epoch = -1};
        struct krc_batch_origin origin = {0x01020304,
                                          appends ? KRC_LOG_APPEND_TIME : KRC_CREATE_TIME};
        plain.len = wanted.len = 0;
        build_plain_batch(&plain, &batch, 2);
        krc_batch_set_origin(plain.data, plain.len, &origin);
        batch.leader_epoch = origin.leader_epoch;
        batch.log_append_time = appends;
        build_plain_batch(&wanted, &batch, 2);
        check_bytes(plain.data, plain.len, &wanted);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        lengths_of_each_width,
        timestamps_in_any_order,
        many_records_and_headers,
        a_codec_is_used_only_if_it_saves_bytes,
        a_record_fits_if_it_would_with_the_longest_numbers,
        a_stamp_replaces_all_that_the_broker_and_the_producer_wrote,
        an_origin_sets_the_epoch_and_the_type_of_timestamps,
    };
    return run_tests("builder", tests, sizeof tests / sizeof *tests, setup, teardown);
}
