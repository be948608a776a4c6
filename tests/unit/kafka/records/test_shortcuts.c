/*
 * The shortcuts for small records, usual markers, tiny batches and dense pieces.
 *
 * Batches lie in allocations of their exact size, so that ASan sees a read beyond them.
 */
#include <stdio.h>

#include "base/bytes.h"
#include "batches/compress.h"
#include "kafka/records/records.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

enum { SEEDS = 30000, BASE_OFFSET = 100, BASE_TIME = 5000, LAST_DELTA = 70, MOST = 3 };

static struct krc_codecs *codecs;
static struct krc_buffer batch, payload, body, scratch;
static struct krc_batch_header header;
static krc_error error;
static uint64_t state;

static void setup(void)
{
    codecs = krc_codecs_new();
}

static void teardown(void)
{
    krc_codecs_free(codecs);
    krc_buffer_free(&batch);
    krc_buffer_free(&payload);
    krc_buffer_free(&body);
    krc_buffer_free(&scratch);
}

/* Returns whether its header is valid. */
static bool make_batch(const struct build_batch *fields, struct krc_bytes records)
{
    batch.len = 0;
    build_batch_of(&batch, fields, records);
    krc_buffer_shrink(&batch);
    return krc_batch_parse(batch.data, batch.len, &header, &error) == 1;
}

/* ---- Random records, of which some are slightly wrong --------------------------------------- */

static int below(int n)
{
    state = state * 6364136223846793005U + 1442695040888963407U;
    return (int)((state >> 33) % (uint64_t)n);
}

/* A varint may have more bytes than it needs. */
static void put_number(struct krc_buffer *out, int number)
{
    const int wrong[] = {number + 1, number - 1, 2 * number, -number - 1};
    build_varint(out, below(40) == 0 ? wrong[below(4)] : number);
    for (int pad = below(20) == 0 ? 2 : below(2); pad > 0; pad--) {
        out->data[out->len - 1] |= 0x80;
        build_int(out, 0, 1);
    }
    if (below(60) == 0)
        build_int(out, 0, 1);
}

static void put_bytes(int shortest)
{
    int len = below(20) == 0 ? 62 + below(4) : shortest + below(4);
    put_number(&body, len);
    for (int i = 0; i < len; i++)
        build_int(&body, below(3), 1);
}

static void put_record(int delta)
{
    int headers = below(2) * below(4);
    body.len = 0;
    build_int(&body, 0, 1);
    put_number(&body, below(2) ? below(4) : below(9000));
    put_number(&body, delta);
    put_bytes(-1);
    put_bytes(-1);
    put_number(&body, headers);
    for (int i = 0; i < 2 * headers; i++)
        put_bytes(-(i % 2));
    if (below(10) == 0)
        body.len = (size_t)below((int)body.len);
    put_number(&payload, (int)body.len);
    build_append(&payload, body.data, body.len);
}

static bool make_random_batch(void)
{
    struct build_batch fields = {.base_offset = BASE_OFFSET,
                                 .base_timestamp = BASE_TIME,
                                 .last_delta = LAST_DELTA,
                                 .count = 1 + below(MOST)};
    int delta = below(2) ? 0 : LAST_DELTA - 1 - below(9);
    payload.len = 0;
    for (int i = below(4) == 0; i < fields.count || payload.len == 0; i++)
        put_record(delta++);
    if (below(5) == 0)
        payload.len -= (size_t)below((int)payload.len);
    return make_batch(&fields, (struct krc_bytes){payload.data, payload.len});
}

/* ---- A reader without shortcuts ------------------------------------------------------------- */

static struct krc_bytes get_bytes(struct krc_cursor *c, bool may_be_null)
{
    int32_t len = krc_get_varint(c);
    c->failed |= len < -(int)may_be_null;
    return len < 0 ? (struct krc_bytes){0}
                   : (struct krc_bytes){krc_take(c, (size_t)len), (size_t)len};
}

static bool get_record(struct krc_cursor *all, struct krc_record *r)
{
    struct krc_bytes bytes = get_bytes(all, false);
    if (all->failed)
        return false;
    struct krc_cursor c = krc_cursor(bytes.data, bytes.len);
    krc_get_i8(&c);
    r->timestamp_ms = BASE_TIME + krc_get_varlong(&c);
    r->offset = (int64_t)BASE_OFFSET + krc_get_varint(&c);
    r->key = get_bytes(&c, true);
    r->value = get_bytes(&c, true);
    r->header_count = krc_get_varint(&c);
    r->headers = (struct krc_bytes){c.p, (size_t)(c.end - c.p)};
    for (int64_t i = 0; i < 2 * (int64_t)r->header_count && !c.failed; i++)
        get_bytes(&c, i % 2);
    return !c.failed && r->header_count >= 0 && c.p == c.end;
}

/* Returns NULL, or a part of the message that refuses the batch. */
static const char *get_records(struct krc_record *records)
{
    static char why[32];
    struct krc_cursor c =
        krc_cursor(batch.data + KRC_BATCH_HEADER_V2, batch.len - KRC_BATCH_HEADER_V2);
    for (int i = 0; i < header.count; i++)
        if (!get_record(&c, &records[i]) || records[i].offset > header.last_offset ||
            records[i].offset < (i > 0 ? records[i - 1].offset + 1 : BASE_OFFSET)) {
            snprintf(why, sizeof why, "record %d of", i + 1);
            return why;
        }
    return c.p == c.end ? NULL : "extra bytes";
}

static bool is_same(struct krc_bytes a, struct krc_bytes b)
{
    return a.data == b.data && a.len == b.len;
}

static bool has_records(struct krc_records *records, const struct krc_record *wanted)
{
    struct krc_record r;
    int64_t latest = -1;
    for (const struct krc_record *w = wanted; w < wanted + header.count; w++) {
        if (!krc_records_next(records, &r) || r.offset != w->offset ||
            r.timestamp_ms != w->timestamp_ms || !is_same(r.key, w->key) ||
            !is_same(r.value, w->value) || r.header_count != w->header_count ||
            !is_same(r.headers, w->headers))
            return false;
        latest = krc_greatest(latest, w->timestamp_ms);
    }
    return records->max_timestamp == latest && records->trailing == 0;
}

START_TEST(small_records_are_read_and_refused_like_any_others)
{
    int valid = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
        struct krc_record wanted[MOST];
        struct krc_records records;
        state = (uint64_t)seed * 0x9e3779b97f4a7c15U;
        if (!make_random_batch())
            continue;
        const char *why = get_records(wanted);
        int rc = krc_records_open(&records, batch.data, &header, codecs, 0, &scratch, &error);
        if (why == NULL ? rc != KRC_OK || !has_records(&records, wanted)
                        : rc != KRC_E_CORRUPT || strstr(error.message, why) == NULL)
            ck_abort_msg("seed %d: expected %s, got %s", seed, why ? why : "its records",
                         rc < 0 ? error.message : "others");
        valid += why == NULL;
    }
    ck_assert_int_gt(valid, SEEDS / 10);
}
END_TEST

START_TEST(a_record_that_ends_inside_its_headers_is_refused)
{
    const struct krc_header one = {build_text("key"), build_text("value")}, both[] = {one, one};
    build_records(&body, &(struct build_record){.headers = both, .header_count = 2}, 1);
    while (--body.len > 1) {
        struct krc_records records;
        body.data[0] -= 2; /* its length, in zig-zag */
        if (make_batch(&(struct build_batch){.count = 1}, (struct krc_bytes){body.data, body.len}))
            ck_assert_int_eq(
                krc_records_open(&records, batch.data, &header, codecs, 0, &scratch, &error),
                KRC_E_CORRUPT);
    }
}
END_TEST

/* ---- Others --------------------------------------------------------------------------------- */

START_TEST(what_only_resembles_a_marker_is_refused)
{
    static const uint8_t shifted[] = {0x20, 0x20, 0, 0, 0, 8, 0, 0, 0, 1};
    const struct krc_bytes cases[] = {{shifted, 10}, {shifted + 1, 8}, {shifted + 1, 7}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        int type;
        ck_assert(make_batch(&(struct build_batch){.control = true, .count = 1}, cases[i]));
        ck_assert_int_eq(krc_batch_control_type(batch.data, &header, &type, &error), KRC_E_CORRUPT);
    }
}
END_TEST

START_TEST(plain_records_are_not_unpacked)
{
    struct krc_records records = {.header.codec = KRC_NONE};
    struct krc_bytes in = build_text("records");
    struct krc_unpack to = {codecs, 0, &scratch};
    ck_assert_int_eq(krc_records_unpack(&records, in, &to, &error), KRC_OK);
    ck_assert_ptr_eq(records.start, in.data);
    ck_assert_ptr_eq(records.end, in.data + in.len);
}
END_TEST

START_TEST(a_tiny_batch_takes_little_memory)
{
    build_compress(&payload, KRC_GZIP, build_text("tiny"));
    struct krc_bytes in = {payload.data, payload.len};
    ck_assert_int_eq(krc_decompress(codecs, KRC_GZIP, 2, in, 1 << 20, &scratch, NULL, &error),
                     KRC_OK);
    ck_assert_uint_lt(scratch.capacity, 1024);
}
END_TEST

START_TEST(a_dense_piece_is_not_searched_for_repeats)
{
    struct krc_workers workers;
    krc_workers_init(&workers);
    struct krc_compressor c = {.how = {KRC_ZSTD, 3, {&workers, codecs}}};
    for (int i = 0; i < 4000; i++)
        build_int(&body, below(4), 1);
    for (int dense = 0; dense < 2; dense++) {
        struct krc_bytes frame;
        c.is_dense = dense;
        build_append(&payload, body.data, body.len);
        ck_assert_int_eq(krc_compressor_put(&c, &payload, &error), KRC_OK);
        ck_assert_int_eq(krc_compressor_take(&c, true, &frame, &error), 1);
        ck_assert_int_eq(frame.len > body.len / 2, dense);
        ck_assert_int_eq(
            krc_decompress(codecs, KRC_ZSTD, 2, frame, body.len, &scratch, NULL, &error), KRC_OK);
        ck_assert_mem_eq(scratch.data, body.data, body.len);
    }
    krc_compressor_clear(&c);
    krc_workers_free(&workers);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        small_records_are_read_and_refused_like_any_others,
        a_record_that_ends_inside_its_headers_is_refused,
        what_only_resembles_a_marker_is_refused,
        plain_records_are_not_unpacked,
        a_tiny_batch_takes_little_memory,
        a_dense_piece_is_not_searched_for_repeats,
    };
    return run_tests("shortcuts", tests, sizeof tests / sizeof *tests, setup, teardown);
}
