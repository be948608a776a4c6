/*
 * Copies with known differences, many of which are far longer than the window.
 */
#include <string.h>

#include "migrate/compare/align.h"
#include "tests/support/run.h"

enum { WINDOW = 64, RECORDS_MAX = 100000, BATCH_MAX = 20 };

static struct krc_record_digest logs[KRC_SIDES][RECORDS_MAX];
static int64_t sizes[KRC_SIDES];
static struct krc_log_offsets offsets[KRC_SIDES];
static struct krc_comparison row;
static uint64_t state;

static int below(int limit)
{
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (int)((state >> 33) % (uint64_t)limit);
}

/* Appends the records [from, until), with these fields changed.  Keys and timestamps repeat. */
static void put(enum krc_side side, int from, int until, unsigned changed)
{
    for (uint64_t i = (uint64_t)from; i < (uint64_t)until; i++, sizes[side]++)
        logs[side][sizes[side]] = (struct krc_record_digest){
            changed & KRC_BY_KEY ? ~i : i % 7, changed & KRC_BY_VALUE ? ~i : i,
            changed & KRC_BY_HEADERS, changed & KRC_BY_TIME ? ~i : i / 5, sizes[side]};
}

static void begin(int from, int until)
{
    sizes[KRC_ORIGINAL] = sizes[KRC_COPY] = 0;
    put(KRC_ORIGINAL, from, until, 0);
}

static void feed(struct krc_aligner *a)
{
    int64_t at[KRC_SIDES] = {0};
    bool ended[KRC_SIDES] = {false};
    while (!ended[KRC_ORIGINAL] || !ended[KRC_COPY]) {
        struct krc_record_digest *room;
        enum krc_side side = krc_align_queued(a, KRC_COPY) < krc_align_queued(a, KRC_ORIGINAL);
        side = ended[side] ? !side : side;
        int64_t count = 1 + below(BATCH_MAX);
        count = count < sizes[side] - at[side] ? count : sizes[side] - at[side];
        ck_assert_int_eq(krc_align_append(a, side, (size_t)count, &room, NULL), KRC_OK);
        memcpy(room, &logs[side][at[side]], (size_t)count * sizeof *room);
        at[side] += count;
        ended[side] = count == 0;
        ck_assert_uint_le(krc_align_queued(a, side), WINDOW + BATCH_MAX);
        ck_assert_uint_le(a->scout.seen.count, WINDOW);
        if (krc_align(a, ended, NULL) == KRC_ALIGN_REWINDS) {
            memcpy(at, a->rewind_to, sizeof at);
            ended[KRC_ORIGINAL] = ended[KRC_COPY] = false;
        }
    }
}

static void compare(void)
{
    struct krc_aligner a = {.window = WINDOW, .counts.row = &row};
    row = (struct krc_comparison){.is_in_target = true,
                                  .first_difference = -1,
                                  .first_missing = -1,
                                  .first_extra = -1,
                                  .first_changed = -1};
    feed(&a);
    for (int64_t i = 0; i < sizes[KRC_ORIGINAL]; i++)
        krc_count_origin(&a.counts, &logs[KRC_ORIGINAL][i], false);
    krc_counts_finish(&a.counts, offsets);
    krc_aligner_free(&a);
    ck_assert_int_eq(row.equal + row.changed + row.missing + row.before_start + row.not_copied,
                     sizes[KRC_ORIGINAL]);
    ck_assert_int_eq(row.equal + row.changed + row.extra, sizes[KRC_COPY]);
}

/* Copies `count` records from `at` on with one kind of fault. */
static void put_fault(int at, int count, struct krc_comparison *want)
{
    int64_t *fields[] = {&want->changed_keys, &want->changed_values, &want->changed_headers,
                         &want->changed_timestamps};
    int kind = below(7);
    if (kind < 4) {
        put(KRC_COPY, at, at + count, 1u << kind);
        *fields[kind] += count;
    } else if (kind == 4) {
        want->missing += count;
    } else {
        int from = kind == 5 ? at : at + 2 * RECORDS_MAX;
        put(KRC_COPY, at, at + count, 0);
        put(KRC_COPY, from, from + count, 0);
        want->extra += count;
        want->duplicates += kind == 5 ? count : 0;
    }
}

START_TEST(random_faults_are_counted_exactly)
{
    for (int seed = 0; seed < 300; seed++) {
        state = (uint64_t)seed;
        int at = below(2) * below(900);
        struct krc_comparison want = {.before_start = at};
        begin(0, 12000);
        for (int faults = below(8);; faults--) {
            int count = 1 + below(below(2) ? 5 : 500);
            put(KRC_COPY, at, at + 300, 0);
            at += 300;
            if (faults == 0)
                break;
            put_fault(at, count, &want);
            at += count;
        }
        compare();
        ck_assert_msg(
            row.missing == want.missing && row.extra == want.extra &&
                row.duplicates == want.duplicates && row.before_start == want.before_start &&
                row.changed_keys == want.changed_keys &&
                row.changed_values == want.changed_values &&
                row.changed_headers == want.changed_headers &&
                row.changed_timestamps == want.changed_timestamps && row.first_not_copied == at,
            "seed %d", seed);
    }
}
END_TEST

START_TEST(only_the_same_sequence_is_equal)
{
    for (int round = 0; round < 500; round++) {
        int count = below(300), is_same = true;
        begin(0, 0);
        for (int i = 0; i < count; i++) {
            int here = below(3), there = below(150) == 0 ? below(3) : here;
            put(KRC_ORIGINAL, here, here + 1, 0);
            put(KRC_COPY, there, there + 1, 0);
            is_same &= here == there;
        }
        compare();
        ck_assert_int_eq(row.first_difference < 0, is_same);
    }
}
END_TEST

START_TEST(a_changed_copy_that_begins_later)
{
    begin(0, 5000);
    put(KRC_COPY, 1000, 5000, KRC_BY_HEADERS);
    compare();
    ck_assert(row.before_start == 1000 && row.changed_headers == 4000 && row.first_changed == 1000);
}
END_TEST

START_TEST(other_records_at_an_end_are_no_delay)
{
    begin(0, 1000);
    put(KRC_COPY, 5000, 5010, 0);
    put(KRC_COPY, 100, 800, 0);
    put(KRC_COPY, 6000, 6300, 0);
    compare();
    ck_assert(row.missing == 300 && row.extra == 310 && row.first_missing == 0);
    begin(0, 1000);
    put(KRC_COPY, 0, 800, 0);
    put(KRC_COPY, 0, 300, 0);
    compare();
    ck_assert(row.not_copied == 200 && row.duplicates == 300 && row.first_extra == 800);
}
END_TEST

START_TEST(another_order_and_an_earlier_start)
{
    begin(0, 1000);
    put(KRC_COPY, 10, 1000, 0);
    put(KRC_COPY, 0, 10, 0);
    compare();
    ck_assert(row.missing == 10 && row.reordered == 10 && row.duplicates == 0);
    begin(400, 1000);
    put(KRC_COPY, 0, 1000, 0);
    compare();
    ck_assert(row.extra == 400 && row.earlier == 0);
    offsets[KRC_ORIGINAL].log_start_offset = 400;
    compare();
    ck_assert_int_eq(row.earlier, 400);
    offsets[KRC_ORIGINAL].log_start_offset = 0;
}
END_TEST

static void add_new_value(struct krc_tally *seen, const uint8_t *data, size_t len)
{
    static const struct krc_digester digester = {.seed = 0x243f6a8885a308d3};
    struct krc_record_digest digest;
    int64_t *numbers;
    krc_digest_fields(&digester, &(struct krc_record){.value = {data, len}}, &digest);
    /* A null value has the hash 0, which a tally takes for a free entry. */
    ck_assert_int_eq(krc_tally_add(seen, ~digest.value, &numbers, NULL), KRC_OK);
    ck_assert_int_eq(numbers[0], 0);
    numbers[0] = 1;
}

START_TEST(every_bit_and_length_changes_a_digest)
{
    struct krc_tally seen = {0};
    uint8_t bytes[70] = {0};
    add_new_value(&seen, NULL, 0);
    for (size_t len = 0; len <= sizeof bytes; len++) {
        add_new_value(&seen, bytes, len);
        for (size_t bit = 0; bit < 8 * len; bit++) {
            bytes[bit / 8] = (uint8_t)(1 << bit % 8);
            add_new_value(&seen, bytes, len);
            bytes[bit / 8] = 0;
        }
    }
    krc_tally_clear(&seen);
}
END_TEST

START_TEST(a_permutation_has_no_duplicates)
{
    begin(0, RECORDS_MAX);
    for (int i = 0; i < RECORDS_MAX; i++)
        put(KRC_COPY, RECORDS_MAX - 1 - i, RECORDS_MAX - i, 0);
    compare();
    ck_assert_int_eq(row.duplicates, 0);
    ck_assert_int_ge(row.reordered, RECORDS_MAX - 10);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_permutation_has_no_duplicates,      random_faults_are_counted_exactly,
        only_the_same_sequence_is_equal,      a_changed_copy_that_begins_later,
        other_records_at_an_end_are_no_delay, another_order_and_an_earlier_start,
        every_bit_and_length_changes_a_digest};
    return run_tests("admin: aligning a copy", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
