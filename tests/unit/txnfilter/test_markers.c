/*
 * The fate of a batch, by its producer's next marker.
 */
#include <check.h>
#include <string.h>

#include "tests/support/no_memory.h"
#include "tests/support/run.h"
#include "txnfilter/markers.h"

static struct krc_markers markers;

static void setup(void)
{
    markers = (struct krc_markers){0};
}

static void teardown(void)
{
    krc_markers_free(&markers);
}

static void add(int64_t producer, int64_t offset, bool commit)
{
    ck_assert_int_eq(krc_markers_add(&markers, producer, offset, commit, NULL), KRC_OK);
}

static void add_gap(int64_t offset)
{
    ck_assert_int_eq(krc_markers_add_gap(&markers, offset, offset + 1, NULL), KRC_OK);
}

static int fate(int64_t producer, int64_t offset)
{
    return krc_markers_fate(&markers, producer, offset);
}

START_TEST(the_next_marker_decides)
{
    ck_assert_int_eq(fate(1, 0), KRC_TXN_UNDECIDED);
    add(1, 2, true); /* data at 1, 3, 5 of producer 1 */
    add(1, 4, false);
    add(1, 6, true);
    ck_assert_int_eq(fate(1, 1), KRC_TXN_COMMITTED);
    ck_assert_int_eq(fate(1, 3), KRC_TXN_ABORTED);
    ck_assert_int_eq(fate(1, 5), KRC_TXN_COMMITTED);
    ck_assert_int_eq(fate(1, 7), KRC_TXN_UNDECIDED);
    ck_assert_int_eq(fate(2, 1), KRC_TXN_UNDECIDED);
    ck_assert_int_eq(krc_markers_offset(&markers, 1, 3), 4);
    ck_assert_int_eq(krc_markers_offset(&markers, 1, 7), -1);
}
END_TEST

START_TEST(markers_without_data)
{
    add(1, 5, false);
    add(1, 12, false);
    add(1, 13, false);
    add(1, 14, false);
    add(1, 17, true);
    krc_markers_forget_below(&markers, 10);
    ck_assert_int_eq(fate(1, 10), KRC_TXN_ABORTED);
    ck_assert_int_eq(fate(1, 15), KRC_TXN_COMMITTED);
    krc_markers_forget_below(&markers, 18);
    ck_assert_int_eq(fate(1, 18), KRC_TXN_UNDECIDED);
    add(1, 20, false);
    ck_assert_int_eq(fate(1, 18), KRC_TXN_ABORTED);
}
END_TEST

/* An unreadable part of the log may have contained markers of any producer. */
START_TEST(gaps)
{
    add(1, 5, true);
    add_gap(7);
    add(2, 8, false);
    add(1, 9, true);
    ck_assert_int_eq(fate(1, 3), KRC_TXN_COMMITTED); /* ended before the gap */
    ck_assert_int_eq(fate(1, 6), KRC_TXN_UNKNOWN);
    ck_assert_int_eq(fate(2, 6), KRC_TXN_UNKNOWN);
    ck_assert_int_eq(fate(3, 6), KRC_TXN_UNKNOWN);
    ck_assert_int_eq(fate(1, 8), KRC_TXN_COMMITTED); /* began after the gap */
    ck_assert_int_eq(fate(3, 8), KRC_TXN_UNDECIDED);
    krc_markers_forget_below(&markers, 8);
    ck_assert_uint_eq(markers.gap_count, 0);
    ck_assert_int_eq(fate(2, 8), KRC_TXN_ABORTED);
    for (int64_t offset = 100; offset < 200; offset++)
        add_gap(offset);
    ck_assert_int_eq(fate(1, 150), KRC_TXN_UNKNOWN);
    krc_markers_forget_below(&markers, 200);
    ck_assert_int_eq(fate(1, 200), KRC_TXN_UNDECIDED);
}
END_TEST

START_TEST(unreadable_bytes_just_before_a_marker)
{
    ck_assert_int_eq(krc_markers_add_gap(&markers, 5, 5, NULL), KRC_OK); /* no offset is missing */
    add(1, 5, true);
    ck_assert_int_eq(fate(1, 4), KRC_TXN_COMMITTED);
}
END_TEST

START_TEST(a_failed_allocation_changes_nothing)
{
    for (int n = 1; n <= 2; n++) { /* the ring, the table of producers */
        failing_allocation = n;
        ck_assert_int_eq(krc_markers_add(&markers, 1, 5, true, NULL), KRC_E_NOMEM);
    }
    failing_allocation = 1;
    ck_assert_int_eq(krc_markers_add_gap(&markers, 3, 4, NULL), KRC_E_NOMEM);
    ck_assert_int_eq(fate(1, 0), KRC_TXN_UNDECIDED);
    add(1, 5, false);
    ck_assert_int_eq(fate(1, 0), KRC_TXN_ABORTED);
}
END_TEST

START_TEST(the_largest_ring_does_not_grow)
{
    markers.capacity = markers.end = 1u << 31;
    ck_assert_int_eq(krc_markers_add(&markers, 1, 5, true, NULL), KRC_E_TOO_LARGE);
}
END_TEST

/* ---- Compared with a plain list -------------------------------------------------------------- */

enum { OFFSETS = 20000, PRODUCERS = 40 };

static struct {
    int64_t producer; /* -1: no marker there, -2: unreadable */
    bool commit;
} log_at[OFFSETS];

static uint32_t seed = 3;
static uint32_t random_below(uint32_t most)
{
    seed = seed * 1664525 + 1013904223;
    return (uint32_t)((uint64_t)seed * most >> 32);
}

static int model_fate(int64_t producer, int64_t offset, int64_t ahead)
{
    for (; offset < ahead; offset++) {
        if (log_at[offset].producer == -2)
            return KRC_TXN_UNKNOWN;
        if (log_at[offset].producer == producer)
            return log_at[offset].commit ? KRC_TXN_COMMITTED : KRC_TXN_ABORTED;
    }
    return KRC_TXN_UNDECIDED;
}

static void advance_to(int64_t offset)
{
    uint32_t kind = random_below(100);
    log_at[offset].producer = kind < 50 ? (int64_t)random_below(PRODUCERS) : kind == 99 ? -2 : -1;
    log_at[offset].commit = random_below(2);
    if (log_at[offset].producer >= 0)
        add(log_at[offset].producer, offset, log_at[offset].commit);
    else if (log_at[offset].producer == -2)
        add_gap(offset);
}

START_TEST(random_operations)
{
    int64_t reader = 0, ahead = 0;
    while (ahead < OFFSETS) {
        for (uint32_t steps = random_below(300); steps > 0 && ahead < OFFSETS; steps--)
            advance_to(ahead++);
        while (reader < ahead && random_below(20) != 0) {
            krc_markers_forget_below(&markers, reader);
            int64_t producer = random_below(PRODUCERS + 2);
            ck_assert_int_eq(fate(producer, reader), model_fate(producer, reader, ahead));
            reader += 1 + random_below(5);
        }
    }
}
END_TEST

/* The ring only needs to hold the markers between the two cursors. */
START_TEST(memory_is_bounded_by_the_distance)
{
    for (int64_t offset = 0; offset < 100000; offset++) {
        add(offset % 7, offset, true);
        krc_markers_forget_below(&markers, offset - 50);
    }
    ck_assert_uint_le(markers.capacity, 64);
    ck_assert_uint_le(markers.chains.capacity, 16);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        the_next_marker_decides,
        markers_without_data,
        gaps,
        random_operations,
        memory_is_bounded_by_the_distance,
        a_failed_allocation_changes_nothing,
        the_largest_ring_does_not_grow,
        unreadable_bytes_just_before_a_marker,
    };
    return run_tests("txnfilter/markers", tests, sizeof tests / sizeof *tests, setup, teardown);
}
