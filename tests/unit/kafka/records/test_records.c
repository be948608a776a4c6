/*
 * Records of magic 2.
 */
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "kafka/records/records.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

enum { LIMIT = 1 << 20 };

static struct krc_codecs *codecs;
static struct krc_buffer b, scratch, payload;
static struct krc_records records;
static krc_error error;

static void setup(void)
{
    codecs = krc_codecs_new();
    ck_assert_ptr_nonnull(codecs);
    b = scratch = payload = (struct krc_buffer){0};
}

static void teardown(void)
{
    krc_codecs_free(codecs);
    krc_buffer_free(&b);
    krc_buffer_free(&scratch);
    krc_buffer_free(&payload);
}

static int open_batch(size_t limit)
{
    struct krc_batch_header header;
    ck_assert_int_eq(krc_batch_parse(b.data, b.len, &header, &error), 1);
    ck_assert_int_eq(krc_batch_check_crc(b.data, &header, &error), KRC_OK);
    return krc_records_open(&records, b.data, &header, codecs, limit, &scratch, &error);
}

static void must_open(void)
{
    int rc = open_batch(LIMIT);
    ck_assert_msg(rc == KRC_OK, "%s", error.message);
}

static void check_text(struct krc_bytes bytes, const char *wanted)
{
    ck_assert_int_eq(bytes.data == NULL, wanted == NULL);
    if (wanted != NULL) {
        ck_assert_uint_eq(bytes.len, strlen(wanted));
        ck_assert_mem_eq(bytes.data, wanted, bytes.len);
    }
}

START_TEST(compaction_removed_the_last_record)
{
    build_plain_batch(&b, &(struct build_batch){.last_delta = 3}, 3);
    must_open();
    ck_assert_int_eq(records.header.last_offset, 3);
    ck_assert_int_eq(records.first_offset, 0);
    ck_assert_int_eq(records.last_offset, 2);
    ck_assert_int_eq(records.count, 3);
    struct krc_record record;
    for (int i = 0; i < 3; i++) {
        ck_assert(krc_records_next(&records, &record));
        ck_assert_int_eq(record.offset, i);
    }
    ck_assert(!krc_records_next(&records, &record));
    ck_assert(!krc_records_next(&records, &record));
    ck_assert_int_eq(krc_records_count_between(&records, 3, 4), 0);
}
END_TEST

START_TEST(an_emptied_batch_has_no_records)
{
    build_batch(
        &b, &(struct build_batch){
                .base_offset = 37, .last_delta = 17, .base_timestamp = -1, .max_timestamp = -1});
    must_open();
    struct krc_record record;
    ck_assert_int_eq(records.count, 0);
    ck_assert_int_eq(records.max_timestamp, -1);
    ck_assert(!krc_records_next(&records, &record));
    ck_assert_int_eq(krc_records_count_between(&records, 0, INT64_MAX), 0);
}
END_TEST

static const struct krc_bytes null;

START_TEST(null_and_empty_are_distinct)
{
    const struct krc_header headers[] = {{build_text("a"), null},
                                         {build_text("a"), build_text("")},
                                         {build_text("a"), build_text("x")},
                                         {build_text(""), null}};
    const struct build_record wanted[] = {{.key = null, .value = build_text("")},
                                          {.offset_delta = 1, .key = build_text(""), .value = null},
                                          {.offset_delta = 5,
                                           .key = build_text("k"),
                                           .value = build_text("v"),
                                           .headers = headers,
                                           .header_count = 4}};
    static const int all[] = {KRC_NONE, KRC_GZIP, KRC_LZ4, KRC_ZSTD};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        b.len = 0;
        build_batch(&b, &(struct build_batch){.base_offset = 100,
                                              .leader_epoch = 4,
                                              .codec = all[i],
                                              .records = wanted,
                                              .count = 3});
        must_open();
        struct krc_record r;
        ck_assert(krc_records_next(&records, &r));
        check_text(r.key, NULL);
        check_text(r.value, "");
        ck_assert_int_eq(r.header_count, 0);
        ck_assert_int_eq(r.leader_epoch, 4);
        ck_assert(krc_records_next(&records, &r));
        check_text(r.key, "");
        check_text(r.value, NULL);
        ck_assert(krc_records_next(&records, &r));
        check_text(r.key, "k");
        check_text(r.value, "v");
        ck_assert_int_eq(r.offset, 105);
        ck_assert_int_eq(r.header_count, 4);
        static const char *const keys[] = {"a", "a", "a", ""};
        static const char *const values[] = {NULL, "", "x", NULL};
        struct krc_bytes rest = r.headers;
        struct krc_header header;
        for (int h = 0; h < 4; h++) {
            ck_assert(krc_header_next(&rest, &header));
            check_text(header.key, keys[h]);
            check_text(header.value, values[h]);
        }
        ck_assert(!krc_header_next(&rest, &header));
        ck_assert(!krc_records_next(&records, &r));
    }
}
END_TEST

START_TEST(more_records_than_views_are_kept)
{
    static const int all[] = {KRC_NONE, KRC_LZ4};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        b.len = 0;
        build_plain_batch(&b, &(struct build_batch){.base_offset = 100, .codec = all[i]},
                          KRC_VIEWS + 3);
        must_open();
        struct krc_record record;
        char key[24];
        for (int64_t offset = 100; offset < 100 + KRC_VIEWS + 3; offset++) {
            ck_assert(krc_records_next(&records, &record));
            ck_assert_int_eq(record.offset, offset);
            snprintf(key, sizeof key, "k%lld", (long long)offset);
            check_text(record.key, key);
        }
        ck_assert(!krc_records_next(&records, &record));
        ck_assert_int_eq(krc_records_count_between(&records, 101, 100 + KRC_VIEWS + 1), KRC_VIEWS);
    }
}
END_TEST

START_TEST(an_uncompressed_batch_needs_memory_for_its_views_only)
{
    build_append(&scratch, "of an earlier batch", 19);
    build_plain_batch(&b, &(struct build_batch){0}, 2);
    must_open();
    ck_assert_uint_eq(scratch.capacity, 2 * sizeof(struct krc_record));
    b.len = 0;
    build_plain_batch(&b, &(struct build_batch){0}, KRC_VIEWS + 1);
    must_open();
    ck_assert_uint_eq(scratch.capacity, KRC_VIEWS * sizeof(struct krc_record));
}
END_TEST

/* Base offset and delta overflow. */
START_TEST(an_offset_that_overflows)
{
    const struct build_record record = {.offset_delta = 1000, .value = build_text("v")};
    build_records(&payload, &record, 1);
    build_batch_of(
        &b, &(struct build_batch){.base_offset = INT64_MAX - 100, .last_delta = 5, .count = 1},
        (struct krc_bytes){payload.data, payload.len});
    ck_assert_int_eq(open_batch(LIMIT), KRC_E_CORRUPT);
    ck_assert_ptr_nonnull(strstr(error.message, "an offset out of order"));
}
END_TEST

/* Opens a batch of two records with these timestamps, and returns the resulting ones. */
static void timestamps(const struct build_batch *batch, const int64_t deltas[2], int64_t got[2])
{
    const struct build_record two[] = {
        {.timestamp_delta = deltas[0], .value = build_text("")},
        {.offset_delta = 1, .timestamp_delta = deltas[1], .value = build_text("")}};
    struct build_batch whole = *batch;
    whole.records = two;
    whole.count = 2;
    b.len = 0;
    build_batch(&b, &whole);
    must_open();
    for (int i = 0; i < 2; i++) {
        struct krc_record record;
        ck_assert(krc_records_next(&records, &record));
        got[i] = record.timestamp_ms;
    }
}

START_TEST(timestamps_of_both_types)
{
    int64_t got[2];
    timestamps(&(struct build_batch){.base_timestamp = 1000, .max_timestamp = 77},
               (const int64_t[]){-5, INT64_C(5000000000)}, got);
    ck_assert_int_eq(got[0], 995);
    ck_assert_int_eq(got[1], INT64_C(5000001000));
    ck_assert_int_eq(records.max_timestamp, INT64_C(5000001000)); /* not the stored one */
    ck_assert_int_eq(records.timestamp_type, KRC_CREATE_TIME);
    timestamps(&(struct build_batch){.base_timestamp = -1, .max_timestamp = -1},
               (const int64_t[]){0, 0}, got);
    ck_assert_int_eq(got[0], -1);
    ck_assert_int_eq(records.max_timestamp, -1);
    timestamps(
        &(struct build_batch){.base_timestamp = 10, .max_timestamp = 20, .log_append_time = true},
        (const int64_t[]){1, 2}, got);
    ck_assert_int_eq(got[0], 20);
    ck_assert_int_eq(got[1], 20);
    ck_assert_int_eq(records.max_timestamp, 20);
    ck_assert_int_eq(records.timestamp_type, KRC_LOG_APPEND_TIME);
    timestamps(&(struct build_batch){.base_timestamp = 5000, .delete_horizon = true},
               (const int64_t[]){-4000, -3000}, got);
    ck_assert_int_eq(got[0], 1000);
    ck_assert_int_eq(got[1], 2000);
    timestamps(&(struct build_batch){.base_timestamp = INT64_MAX}, (const int64_t[]){1, 0}, got);
    ck_assert_int_eq(got[0], INT64_MIN); /* meaningless, but no undefined behaviour */
    timestamps(&(struct build_batch){0}, (const int64_t[]){9, 3}, got);
    ck_assert_int_eq(records.max_timestamp, 9);
}
END_TEST

START_TEST(counting_between_offsets)
{
    const struct build_record some[] = {
        {.offset_delta = 2}, {.offset_delta = 3}, {.offset_delta = 9}};
    build_batch(&b, &(struct build_batch){
                        .base_offset = 100, .last_delta = 20, .records = some, .count = 3});
    must_open();
    struct krc_record record;
    ck_assert(krc_records_next(&records, &record)); /* makes no difference */
    ck_assert_int_eq(krc_records_count_between(&records, 0, 1000), 3);
    ck_assert_int_eq(krc_records_count_between(&records, 102, 110), 3);
    ck_assert_int_eq(krc_records_count_between(&records, 102, 109), 2);
    ck_assert_int_eq(krc_records_count_between(&records, 103, 109), 1);
    ck_assert_int_eq(krc_records_count_between(&records, 104, 109), 0);
    ck_assert_int_eq(krc_records_count_between(&records, 109, 121), 1);
    ck_assert_int_eq(krc_records_count_between(&records, 0, 102), 0);
    ck_assert_int_eq(krc_records_count_between(&records, 110, 121), 0);
    ck_assert(krc_records_next(&records, &record));
    ck_assert_int_eq(record.offset, 103);
}
END_TEST

START_TEST(a_control_batch)
{
    build_marker(&b, 9, 1, 0, KRC_CONTROL_COMMIT);
    must_open();
    struct krc_record record;
    ck_assert(krc_records_next(&records, &record));
    ck_assert_uint_eq(record.key.len, 4);
    ck_assert_mem_eq(record.key.data, "\0\0\0\1", 4);
}
END_TEST

/* Opens an invalid batch of offsets 10 to 14, with this record count and payload. */
static void refuse(int32_t count, const char *bytes, size_t len, const char *message)
{
    b.len = 0;
    build_batch_of(&b, &(struct build_batch){.base_offset = 10, .last_delta = 4, .count = count},
                   (struct krc_bytes){(const uint8_t *)bytes, len});
    ck_assert_int_eq(open_batch(LIMIT), KRC_E_CORRUPT);
    char wanted[200];
    snprintf(wanted, sizeof wanted, "batch of offsets 10 to 14: %s", message);
    ck_assert_str_eq(error.message, wanted);
    ck_assert_int_eq(error.offset, 10);
}
#define REFUSE(count, literal, message) refuse(count, literal, sizeof(literal) - 1, message)

/* Records as bytes: length, attributes, timestamp, offset, key length, value length, headers. */
START_TEST(invalid_records)
{
#define OK "\x0c\0\0\0\1\1\0"
    REFUSE(1, "\x0c\0\0\0\1\1", "record 1 of 1, after offset 9, has an invalid length");
    REFUSE(1, "\0", "record 1 of 1, after offset 9, has an invalid length");
    REFUSE(1, "\1\0\0\0\1\1\0", "record 1 of 1, after offset 9, has an invalid length");
    REFUSE(2, OK "\x7e\0\0\2\1\1\0", "record 2 of 2, after offset 10, has an invalid length");
    REFUSE(2, OK, "record 2 of 2, after offset 10, has an invalid length");
    REFUSE(1, "\2\0", "record 1 of 1, after offset 9, has an invalid timestamp");
    REFUSE(1, "\4\0\0", "record 1 of 1, after offset 9, has an invalid offset");
    REFUSE(1, "\x0c\0\0\0\3\1\0", "record 1 of 1, after offset 9, has an invalid key length");
    REFUSE(1, "\x0c\0\0\0\x7e\1\0", "record 1 of 1, after offset 9, has an invalid key length");
    REFUSE(1, "\x0c\0\0\0\1\3\0", "record 1 of 1, after offset 9, has an invalid value length");
    REFUSE(1, "\x0c\0\0\0\1\4\0", "record 1 of 1, after offset 9, has an invalid value length");
    REFUSE(1, "\x0c\0\0\0\1\1\1", "record 1 of 1, after offset 9, has an invalid header count");
    REFUSE(1, "\x0a\0\0\0\1\1", "record 1 of 1, after offset 9, has an invalid header count");
    REFUSE(1, "\x0e\0\0\0\1\1\0x",
           "record 1 of 1, after offset 9, has headers that do not match its length");
    REFUSE(1, "\x10\0\0\0\1\1\2\0", "record 1 of 1, after offset 9, has an invalid length");
    REFUSE(1, "\x0e\0\0\0\1\1\2\0",
           "record 1 of 1, after offset 9, has headers that do not match its length");
    REFUSE(1, "\x10\0\0\0\1\1\2\1\1", /* a header with a null key */
           "record 1 of 1, after offset 9, has headers that do not match its length");
    REFUSE(1, "\x10\0\0\0\1\1\2\0\3", /* a header's value of length -2 */
           "record 1 of 1, after offset 9, has headers that do not match its length");
    REFUSE(2, OK OK, "record 2 of 2, after offset 10, has an offset out of order");
    REFUSE(1, "\x0c\0\0\1\1\1\0", "record 1 of 1, after offset 9, has an offset out of order");
    REFUSE(1, "\x0c\0\0\x0a\1\1\0", "record 1 of 1, after offset 9, has an offset out of order");
    REFUSE(1, OK OK, "7 extra bytes after its 1 records");
}
END_TEST

START_TEST(varints_of_too_many_bytes)
{
#define WRONG(what) "record 1 of 1, after offset 9, has an invalid " what
    REFUSE(1, "\x8c\x80\x80\x80\x80\0\0\0\0\1\1\0", WRONG("length"));
    REFUSE(1, "\x20\0\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\0\0\1\1\0", WRONG("timestamp"));
    REFUSE(1, "\x16\0\0\x80\x80\x80\x80\x80\0\1\1\0", WRONG("offset"));
    REFUSE(1, "\x16\0\0\0\x80\x80\x80\x80\x80\0\1\0", WRONG("key length"));
    REFUSE(1, "\x16\0\0\0\1\x80\x80\x80\x80\x80\0\0", WRONG("value length"));
    REFUSE(1, "\x16\0\0\0\1\1\x80\x80\x80\x80\x80\0", WRONG("header count"));
    REFUSE(1, "\x14\0\0\x80\x80\x80\x80\x10\1\1\0", WRONG("offset"));       /* 33 bits */
    REFUSE(1, "\x14\0\0\0\1\1\xff\xff\xff\xff\x0f", WRONG("header count")); /* INT32_MIN */
    REFUSE(1, "\x14\0\0\xff\xff\xff\xff\x0f\1\1\0",
           "record 1 of 1, after offset 9, has an offset out of order");
    /* the longest valid ones */
    b.len = 0;
    build_batch_of(&b, &(struct build_batch){.count = 1},
                   (struct krc_bytes){(const uint8_t *)"\x9e\x80\x80\x80\0\0\x82\x80\x80\x80\x80"
                                                       "\x80\x80\x80\x80\0\0\1\1\0",
                                      20});
    must_open();
    struct krc_record record;
    ck_assert(krc_records_next(&records, &record));
    ck_assert_int_eq(record.timestamp_ms, 1);
}
END_TEST

START_TEST(a_large_header_count_without_headers)
{
    REFUSE(1, "\x14\0\0\0\1\1\xfe\xff\xff\xff\x0f",
           "record 1 of 1, after offset 9, has headers that do not match its length");
}
END_TEST

START_TEST(garbage_in_a_compressed_batch)
{
    build_batch_of(
        &b,
        &(struct build_batch){.base_offset = 10, .codec = KRC_GZIP, .last_delta = 9, .count = 10},
        build_text("garbage"));
    ck_assert_int_eq(open_batch(LIMIT), KRC_E_CORRUPT);
    ck_assert_str_eq(error.message, "batch of offsets 10 to 19: corrupt gzip data");
    ck_assert_int_eq(error.offset, 10);
}
END_TEST

START_TEST(a_batch_over_the_limit)
{
    build_plain_batch(&b, &(struct build_batch){.base_offset = 10, .codec = KRC_LZ4}, 500);
    ck_assert_int_eq(open_batch(1000), KRC_E_TOO_LARGE);
    ck_assert_str_eq(error.message, "batch of offsets 10 to 509: larger than 1000 bytes when "
                                    "decompressed; raise decompressed.batch.max.bytes to read it");
    must_open();
    ck_assert_int_eq(records.count, 500);
}
END_TEST

START_TEST(bytes_after_a_gzip_stream_are_counted)
{
    const struct build_record one = {.value = build_text("v")};
    struct krc_buffer plain = {0};
    build_records(&plain, &one, 1);
    build_compress(&payload, KRC_GZIP, (struct krc_bytes){plain.data, plain.len});
    build_append(&payload, "tail", 4);
    build_batch_of(&b, &(struct build_batch){.codec = KRC_GZIP, .count = 1},
                   (struct krc_bytes){payload.data, payload.len});
    must_open();
    ck_assert_uint_eq(records.trailing, 4);
    krc_buffer_free(&plain);
}
END_TEST

/* What the payload is read as, without its first record. */
static void describe_payload(char *text, size_t size)
{
    struct krc_record r;
    b.len = 0;
    build_batch_of(&b, &(struct build_batch){.count = 4, .last_delta = 200, .base_timestamp = 9},
                   (struct krc_bytes){payload.data, payload.len});
    if (open_batch(LIMIT) < 0) {
        snprintf(text, size, "%s", error.message);
        return;
    }
    int len = snprintf(text, size, "%lld", (long long)records.max_timestamp);
    ck_assert(krc_records_next(&records, &r));
    while (krc_records_next(&records, &r))
        len += snprintf(text + len, size - (size_t)len, "; %lld %lld %p+%zu %p+%zu %d %p+%zu",
                        (long long)r.offset, (long long)r.timestamp_ms, (const void *)r.key.data,
                        r.key.len, (const void *)r.value.data, r.value.len, (int)r.header_count,
                        (const void *)r.headers.data, r.headers.len);
}

/* After a negative timestamp delta, the general parser reads the rest of a batch. */
START_TEST(both_parsers_agree_on_every_changed_byte)
{
    enum { FIRST_DELTA_AT = 2, SECOND_AT = 7 };
    static const uint8_t zeros[64];
    const struct krc_header header = {build_text("h"), build_text("v")};
    const struct build_record list[] = {
        {0},
        {1, 3, build_text("k"), {NULL, 0}, &header, 1},
        {100, 300, {NULL, 0}, {zeros, sizeof zeros}, NULL, 0},
        {101, 5, build_text(""), build_text(""), NULL, 0},
    };
    char texts[2][sizeof error.message];
    build_records(&payload, list, 4);
    for (size_t i = SECOND_AT * 256; i < payload.len * 256; i++) {
        payload.data[i / 256]++;
        for (uint8_t is_negative = 0; is_negative < 2; is_negative++) {
            payload.data[FIRST_DELTA_AT] = is_negative;
            describe_payload(texts[is_negative], sizeof *texts);
        }
        ck_assert_str_eq(texts[0], texts[1]);
    }
}
END_TEST

/* The last record of a batch has one header, in these six bytes. */
START_TEST(a_header_ends_exactly_with_its_record)
{
    enum { HEADER_BYTES = 6, LENGTHS = 16 };
    const struct krc_header header = {build_text("ab"), build_text("cd")};
    build_records(&payload, &(struct build_record){0, 0, {NULL, 0}, {NULL, 0}, &header, 1}, 1);
    uint8_t *bytes = payload.data + payload.len - HEADER_BYTES;
    for (int i = 0; i < LENGTHS * LENGTHS; i++) {
        int key = i / LENGTHS, value = i % LENGTHS; /* zig-zag: 1 is null */
        memset(bytes, value, HEADER_BYTES);
        bytes[0] = (uint8_t)key;
        b.len = 0;
        build_batch_of(&b, &(struct build_batch){.count = 1},
                       (struct krc_bytes){payload.data, payload.len});
        bool is_valid = key % 2 == 0 && (value % 2 == 0 || value == 1) &&
                        2 + key / 2 + value / 2 == HEADER_BYTES;
        ck_assert_int_eq(open_batch(LIMIT), is_valid ? KRC_OK : KRC_E_CORRUPT);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        compaction_removed_the_last_record,
        an_emptied_batch_has_no_records,
        null_and_empty_are_distinct,
        more_records_than_views_are_kept,
        an_offset_that_overflows,
        timestamps_of_both_types,
        counting_between_offsets,
        a_control_batch,
        invalid_records,
        a_header_ends_exactly_with_its_record,
        both_parsers_agree_on_every_changed_byte,
        varints_of_too_many_bytes,
        a_large_header_count_without_headers,
        garbage_in_a_compressed_batch,
        a_batch_over_the_limit,
        bytes_after_a_gzip_stream_are_counted,
        an_uncompressed_batch_needs_memory_for_its_views_only,
    };
    return run_tests("records: records", tests, sizeof tests / sizeof tests[0], setup, teardown);
}
