/*
 * The search for the next valid batch finds the same as a naive search, with limited work.
 */
#include <string.h>

#include "base/bytes.h"
#include "kafka/records/finder.h"
#include "tests/support/build.h"
#include "tests/support/no_memory.h"
#include "tests/support/run.h"

static krc_error error;
static struct krc_buffer bytes;
static int64_t rejected[256]; /* positions of batches that `accept` rejects */
static int rejected_count;

static void setup(void)
{
    bytes.len = 0;
    rejected_count = 0;
}

static void teardown(void)
{
    krc_buffer_free(&bytes);
}

static bool may_begin(void *arg, int64_t position, const uint8_t *at, size_t len,
                      struct krc_batch_header *header)
{
    (void)arg;
    return krc_batch_parse(at, len, header, NULL) == 1 &&
           position + header->size <= (int64_t)bytes.len;
}

static int accept(void *arg, int64_t position, int64_t end, krc_error *why)
{
    (void)arg, (void)end, (void)why;
    for (int i = 0; i < rejected_count; i++)
        if (rejected[i] == position)
            return 0;
    return 1;
}

static const struct krc_finder_ops ops = {.may_begin = may_begin, .accept = accept};

/* The naive search: each position on its own. */
static int64_t find_slowly(void)
{
    struct krc_batch_header h;
    for (int64_t at = 0; at < (int64_t)bytes.len; at++) {
        if (!may_begin(NULL, at, bytes.data + at, bytes.len - (size_t)at, &h) ||
            krc_batch_check_crc(bytes.data + at, &h, NULL) < 0)
            continue;
        if (accept(NULL, at, at + h.size, NULL))
            return at;
        at += h.size - 1;
    }
    return -1;
}

/* Searches in pieces of `piece` bytes. */
static int64_t find(size_t piece, uint64_t *checksummed)
{
    struct krc_finder finder;
    int rc = 0;
    krc_finder_begin(&finder, 0, &ops, NULL);
    while (rc == 0 && finder.next < (int64_t)bytes.len) {
        size_t left = bytes.len - (size_t)finder.next, n = left < piece ? left : piece;
        rc = krc_finder_bytes(&finder, bytes.data + finder.next, n, n == left, &error);
    }
    ck_assert_msg(rc >= 0, "%s", error.message);
    if (checksummed != NULL)
        *checksummed = finder.checksummed;
    krc_finder_end(&finder);
    return rc == 1 ? finder.found : -1;
}

/* ---- Results -------------------------------------------------------------------------------- */

static uint32_t seed;

static uint32_t draw(uint32_t below)
{
    seed = seed * 1664525 + 1013904223;
    return (seed >> 8) % below;
}

/* A header that declares an invalid length. */
static void put_wrong_length(void)
{
    int magic = (int)draw(3);
    build_int(&bytes, draw(100), 8);
    build_int(&bytes, 14 + draw(300), 4);
    build_int(&bytes, 0, 4);
    build_int(&bytes, magic, 1);
    for (uint32_t n = draw(60); n > 0; n--)
        build_int(&bytes, draw(3), 1);
}

static void maybe_spoil(size_t at)
{
    if (draw(3) == 0)
        bytes.data[bytes.len - 1] ^= 1;
    else if (draw(2) == 0)
        rejected[rejected_count++] = (int64_t)at;
}

static void put_something(void)
{
    size_t at = bytes.len;
    switch (draw(6)) {
    case 0:
        build_plain_batch(&bytes, &(struct build_batch){.base_offset = draw(100)},
                          1 + (int32_t)draw(4));
        break;
    case 1:
        build_message(&bytes, (int)draw(2), draw(100), 5, 0, build_text("key"),
                      build_text("value"));
        break;
    default:
        put_wrong_length();
        return;
    }
    maybe_spoil(at);
}

START_TEST(same_result_as_the_naive_search)
{
    int found = 0;
    for (int i = 0; i < 3000; i++) {
        setup();
        seed = (uint32_t)i;
        for (uint32_t n = 1 + draw(12); n > 0; n--)
            put_something();
        int64_t expected = find_slowly();
        for (size_t piece = KRC_BATCH_LOOK; piece < 2000; piece += 1 + draw(700))
            ck_assert_msg(find(piece, NULL) == expected, "seed %d, pieces of %zu", i, piece);
        found += expected >= 0;
    }
    ck_assert_int_gt(found, 1000);
    ck_assert_int_lt(found, 2900);
}
END_TEST

/* A batch whose records contain other batches: the outer one is found, although the inner ones end
 * earlier. */
START_TEST(the_first_batch_is_found)
{
    struct krc_buffer inner = {0};
    build_plain_batch(&inner, &(struct build_batch){.base_offset = 7}, 3);
    build_int(&bytes, 0, 5);
    build_message(&bytes, 1, 3, 5, 0, build_text("k"), (struct krc_bytes){inner.data, inner.len});
    ck_assert_int_eq(find(bytes.len, NULL), 5);
    rejected[rejected_count++] = 5;
    build_plain_batch(&bytes, &(struct build_batch){.base_offset = 9}, 3);
    ck_assert_int_eq(find(bytes.len, NULL), find_slowly());
    bytes.data[5 + 30] ^= 1;
    ck_assert_int_gt(find(bytes.len, NULL), 5);
    krc_buffer_free(&inner);
}
END_TEST

/* Begins a batch that has all bytes up to end_batch. */
static size_t begin_batch(int magic)
{
    size_t at = bytes.len;
    if (magic == 2)
        build_plain_batch(&bytes, &(struct build_batch){0}, 1);
    else
        build_message(&bytes, magic, 0, 5, 0, build_text("k"), build_text("v"));
    return at;
}

static void end_batch(size_t at)
{
    krc_put_be32(bytes.data + at + 8, (uint32_t)(bytes.len - at - KRC_BATCH_PREFIX));
    build_fix_crc(bytes.data + at);
}

static void put_nested(int depth)
{
    size_t at = begin_batch((int)draw(3));
    for (uint32_t n = depth > 0 ? draw(4) : 0; n > 0; n--) {
        put_something();
        put_nested(depth - 1);
    }
    end_batch(at);
    maybe_spoil(at);
}

START_TEST(batches_inside_batches)
{
    for (int i = 0; i < 100; i++) {
        setup();
        seed = (uint32_t)i;
        put_nested(i % 4);
        put_nested(1);
        ck_assert_msg(find(KRC_BATCH_LOOK + draw(300), NULL) == find_slowly(), "seed %d", i);
    }
}
END_TEST

START_TEST(no_batch_begins_in_the_last_bytes_of_a_rejected_one)
{
    rejected[rejected_count++] = (int64_t)begin_batch(2);
    bytes.len--; /* the 0 that ends one batch begins the other */
    begin_batch(2);
    ck_assert_int_eq(find(bytes.len, NULL), -1);
}
END_TEST

static int fail_to_accept(void *arg, int64_t position, int64_t end, krc_error *why)
{
    (void)arg, (void)position, (void)end, (void)why;
    return KRC_E_IO;
}

START_TEST(an_error_of_the_caller_ends_the_search)
{
    static const struct krc_finder_ops failing = {may_begin, fail_to_accept};
    struct krc_finder finder;
    for (int batches = 1; batches <= 2; batches++) {
        begin_batch(2);
        krc_finder_begin(&finder, 0, &failing, NULL);
        ck_assert_int_eq(krc_finder_bytes(&finder, bytes.data, bytes.len, true, NULL), KRC_E_IO);
        krc_finder_end(&finder);
    }
}
END_TEST

START_TEST(the_last_bytes_of_a_piece_are_passed_again)
{
    static const uint8_t zeros[100];
    struct krc_finder finder;
    krc_finder_begin(&finder, 0, &ops, NULL);
    ck_assert(krc_finder_bytes(&finder, zeros, 61, false, &error) == 0 && finder.next == 1);
    ck_assert(krc_finder_bytes(&finder, zeros, 60, false, &error) == 0 && finder.next == 61);
    ck_assert(krc_finder_bytes(&finder, zeros, 100, true, &error) == 0 && finder.next == 161);
    krc_finder_end(&finder);
}
END_TEST

START_TEST(without_memory)
{
    struct krc_finder finder;
    begin_batch(2);
    for (int n = 1; n <= 2; n++) { /* the ring, the heap */
        krc_finder_begin(&finder, 0, &ops, NULL);
        failing_allocation = n;
        ck_assert_int_eq(krc_finder_bytes(&finder, bytes.data, bytes.len, true, NULL), KRC_E_NOMEM);
        krc_finder_end(&finder);
    }
}
END_TEST

/* ---- Work ----------------------------------------------------------------------------------- */

/* At every eighth byte there is a header that declares `size` bytes. */
static void put_wrong_lengths(size_t len, int32_t size)
{
    while (bytes.len < len) {
        build_int(&bytes, 1, 8);
        build_int(&bytes, size, 4);
        build_int(&bytes, 0x01020304, 4);
    }
}

START_TEST(each_byte_is_checksummed_once)
{
    enum { LEN = 1 << 20 };
    uint64_t checksummed;
    put_wrong_lengths(LEN, 100 << 10);
    ck_assert_int_eq(find(16 << 10, &checksummed), -1);
    ck_assert_uint_le(checksummed, KRC_FINDER_SUMS * LEN);
    ck_assert_uint_gt(checksummed, LEN / 2);
    int64_t good = (int64_t)bytes.len;
    build_plain_batch(&bytes, &(struct build_batch){.base_offset = 9}, 3);
    ck_assert_int_eq(find(16 << 10, &checksummed), good);
    ck_assert_uint_le(checksummed, KRC_FINDER_SUMS * bytes.len);
}
END_TEST

START_TEST(memory_is_for_open_candidates_only)
{
    struct krc_finder finder;
    put_wrong_lengths(16 << 10, 1000);
    krc_finder_begin(&finder, 0, &ops, NULL);
    ck_assert_int_eq(krc_finder_bytes(&finder, bytes.data, bytes.len, true, &error), 0);
    ck_assert_uint_le(finder.capacity, 512);
    ck_assert_uint_le(finder.sums[0].capacity + finder.sums[1].capacity, 512);
    krc_finder_end(&finder);
}
END_TEST

/* A damaged batch has a valid one inside, and that one has headers that declare far more. */
START_TEST(the_search_ends_with_the_last_earlier_candidate)
{
    for (int magic = 1; magic <= 2; magic++) {
        uint64_t checksummed;
        bytes.len = 0;
        size_t outer = begin_batch(magic), inner = begin_batch(2);
        put_wrong_lengths(200, 9000);
        end_batch(inner);
        put_wrong_lengths(1000, 9000);
        end_batch(outer);
        bytes.data[bytes.len - 1] ^= 1;
        put_wrong_lengths(10000, 9000);
        ck_assert_int_eq(find(bytes.len, &checksummed), inner);
        ck_assert_uint_le(checksummed, KRC_FINDER_SUMS * 1000);
    }
}
END_TEST

START_TEST(too_many_candidates_are_refused)
{
    struct krc_finder finder;
    put_wrong_lengths(6 << 20, 5 << 20);
    krc_finder_begin(&finder, 0, &ops, NULL);
    ck_assert_int_eq(krc_finder_bytes(&finder, bytes.data, bytes.len, true, &error), KRC_E_CORRUPT);
    ck_assert_ptr_nonnull(strstr(error.message, ": 262144 positions before byte"));
    ck_assert_uint_eq(finder.capacity, KRC_FINDER_CANDIDATES);
    krc_finder_end(&finder);
}
END_TEST

/* Zeros are not read, neither before a batch nor inside one. */
START_TEST(over_zeros)
{
    enum { ZEROS = 100000 };
    static const uint8_t zeros[ZEROS];
    struct krc_finder finder;
    build_message(&bytes, 1, 3, 5, 0, build_text("k"), (struct krc_bytes){zeros, ZEROS});
    size_t head = bytes.len - ZEROS;
    krc_finder_begin(&finder, 0, &ops, NULL);
    ck_assert_int_eq(krc_finder_bytes(&finder, bytes.data, head, true, &error), 0);
    ck_assert_int_eq(krc_finder_zeros(&finder, ZEROS - 1, &error), 0);
    ck_assert_int_eq(krc_finder_zeros(&finder, 1, &error), 1);
    ck_assert_int_eq(finder.found, 0);
    ck_assert_uint_lt(finder.checksummed, 100);
    krc_finder_end(&finder);
    krc_finder_begin(&finder, 0, &ops, NULL);
    ck_assert_int_eq(krc_finder_zeros(&finder, INT64_C(1) << 40, &error), 0);
    ck_assert_int_eq(finder.next, INT64_C(1) << 40);
    krc_finder_end(&finder);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        same_result_as_the_naive_search,
        the_first_batch_is_found,
        each_byte_is_checksummed_once,
        too_many_candidates_are_refused,
        over_zeros,
        batches_inside_batches,
        the_last_bytes_of_a_piece_are_passed_again,
        without_memory,
        memory_is_for_open_candidates_only,
        the_search_ends_with_the_last_earlier_candidate,
        no_batch_begins_in_the_last_bytes_of_a_rejected_one,
        an_error_of_the_caller_ends_the_search,
    };
    return run_tests("finder", tests, sizeof tests / sizeof *tests, setup, teardown);
}
