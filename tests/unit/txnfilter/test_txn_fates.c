/*
 * The fates of transactions in a cluster's responses: by their markers, or else by the broker's list.
 */
#include "tests/support/build.h"
#include "tests/support/fake.h"
#include "txnfilter/txn_fates.h"

enum { COMMITTED = KRC_TXN_COMMITTED, ABORTED = KRC_TXN_ABORTED, RESPONSES_MAX = 4 };

static struct krc_txn_fates fates;
static struct krc_partition_fetch fetch;
static struct krc_completed_fetch responses[RESPONSES_MAX];
static struct krc_buffer buffers[RESPONSES_MAX];
static struct krc_item item;
static int64_t next_offset;
static bool expects_more;
static krc_error error;

FAKE(bool, krc_fetch_expects_more, struct krc_partition_fetch *partition)
{
    return expects_more;
}

FAKE(int, krc_index_put_number, struct krc_index *index, uint64_t key, int64_t value,
     krc_error *why)
{
    return fails("put") ? failing_code : __real_krc_index_put_number(index, key, value, why);
}

static void setup(void)
{
    krc_txn_fates_init(&fates);
    fetch = (struct krc_partition_fetch){.completed = responses, .until = 1000};
    next_offset = 0;
    expects_more = true;
}

static void teardown(void)
{
    krc_txn_fates_free(&fates);
    for (int i = 0; i < RESPONSES_MAX; i++)
        krc_buffer_free(&buffers[i]);
}

static void build_control(struct krc_buffer *out, int64_t producer, bool transactional,
                          size_t key_len)
{
    struct build_record commit = {.key = {(const uint8_t *)"\0\0\0\1", key_len}};
    build_batch(out, &(struct build_batch){.base_offset = next_offset,
                                           .producer_id = producer,
                                           .control = true,
                                           .transactional = transactional,
                                           .records = &commit,
                                           .count = 1});
}

/*
 * A word is a letter and a producer's digit:
 *
 *   d  data                        x  a commit marker with a wrong CRC
 *   e  data, emptied by compaction k  a marker whose key is too short
 *   c  a commit marker             n  a commit marker that is not transactional
 *   a  an abort marker             o  a control batch of another type
 *   ?  an invalid header           f  emptied data with a wrong CRC
 */
static void build_word(struct krc_buffer *out, char kind, int64_t producer)
{
    struct build_batch data = {
        .base_offset = next_offset, .producer_id = producer, .transactional = true};
    size_t begin = out->len;
    if (strchr("def?", kind) != NULL)
        build_plain_batch(out, &data, strchr("ef", kind) == NULL);
    else if (kind == 'k' || kind == 'n')
        build_control(out, producer, kind == 'k', kind == 'k' ? 2 : 4);
    else
        build_marker(out, next_offset, producer, 0, kind == 'o' ? 2 : kind != 'a');
    if (kind == 'x' || kind == 'f')
        out->data[begin + 17] ^= 1; /* the CRC */
    if (kind == '?')
        out->data[begin + 16] = 9; /* the magic byte */
}

/* Adds a response with one batch for each word, each with one offset. */
static struct krc_completed_fetch *respond(const char *words)
{
    struct krc_buffer *out = &buffers[fetch.completed_count];
    struct krc_completed_fetch *response = &responses[fetch.completed_count++];
    out->len = 0;
    *response = (struct krc_completed_fetch){.begin = next_offset};
    for (size_t at = 0; at < strlen(words); at += 3, next_offset++)
        build_word(out, words[at], words[at + 1] - '0');
    response->records = (struct krc_bytes){out->data, out->len};
    response->end = next_offset;
    return response;
}

/* The broker lists one transaction as aborted. */
static void list(int64_t producer, int64_t first)
{
    static struct krc_fetch_aborted entry;
    entry = (struct krc_fetch_aborted){.producer_id = producer, .first_offset = first};
    krc_aborted_begin(&fates.aborted, &entry, 1);
}

static void list_nothing(void)
{
    krc_aborted_begin(&fates.aborted, NULL, 0);
}

static struct krc_batch_header data_at(int64_t producer, int64_t offset)
{
    return (struct krc_batch_header){.base_offset = offset,
                                     .last_offset = offset,
                                     .producer_id = producer,
                                     .transactional = true};
}

static int fate(int64_t producer, int64_t offset)
{
    struct krc_batch_header header = data_at(producer, offset);
    return krc_txn_fates_of(&fates, &fetch, &header, &error);
}

static int awaits(int64_t producer, int64_t offset)
{
    struct krc_batch_header header = data_at(producer, offset);
    return krc_txn_fates_await(&fates, &fetch, &header, &error);
}

/* The reader passes a marker.  Returns the first offset that was misjudged, or -1. */
static int64_t pass_marker(int64_t producer, int64_t offset, int type)
{
    krc_item_begin(&item, offset);
    item.batch.header = data_at(producer, offset);
    item.control_type = type;
    krc_txn_fates_marker(&fates, &item);
    return item.is_misjudged ? item.misjudged_from : -1;
}

/* ---- Markers ---- */

START_TEST(the_marker_overrules_the_list)
{
    respond("d1 d2 d3 d4 c1 a2 a3 c4");
    list(1, 0);
    ck_assert_int_eq(fate(1, 0), COMMITTED);
    list(2, 1);
    ck_assert_int_eq(fate(2, 1), ABORTED);
    ck_assert_int_eq(fate(4, 3), COMMITTED);
    ck_assert_uint_eq(fates.unlisted, 0);
    ck_assert_int_eq(fate(3, 2), ABORTED);
    ck_assert_uint_eq(fates.unlisted, 1);
    ck_assert_int_eq(pass_marker(1, 4, KRC_CONTROL_COMMIT), -1);
    ck_assert_int_eq(pass_marker(3, 6, KRC_CONTROL_ABORT), -1);
}
END_TEST

/* The list says "aborted", so the fate is "committed" only if krc has trusted a commit marker. */
START_TEST(only_a_sound_marker_counts)
{
    static const struct {
        const char *response;
        int fate;
    } cases[] = {
        {"d1 c1", COMMITTED},    {"d1 x1", ABORTED},         {"d1 k1", ABORTED},
        {"d1 n1", ABORTED},      {"d1 o1", ABORTED},         {"d1 n1 c1", COMMITTED},
        {"d1 o1 c1", COMMITTED}, {"d1 e1 c1", COMMITTED},    {"d1 c1 x2", COMMITTED},
        {"d1 c1 ?2", COMMITTED}, {"d1 d2 a2 c1", COMMITTED}, {"d1 x2 c1", ABORTED},
        {"d1 k2 c1", ABORTED},   {"d1 ?2 c1", ABORTED},      {"d1 f2 c1", COMMITTED},
    };
    for (int i = 0; i < COUNT(cases); i++) {
        teardown();
        setup();
        respond(cases[i].response);
        list(1, 0);
        ck_assert_msg(fate(1, 0) == cases[i].fate, "%s", cases[i].response);
    }
}
END_TEST

START_TEST(damage_hides_the_markers_of_earlier_batches_only)
{
    respond("d1 x2");
    respond("d3 a1 a3");
    ck_assert_int_eq(fate(1, 0), COMMITTED);
    ck_assert_int_eq(fate(1, 1), COMMITTED);
    ck_assert_int_eq(fate(3, 2), ABORTED);
}
END_TEST

START_TEST(a_marker_out_of_order_is_damage)
{
    respond("d1 d2 c2");
    next_offset = 2;
    build_word(&buffers[0], 'a', 1);
    responses[0].records = (struct krc_bytes){buffers[0].data, buffers[0].len};
    ck_assert_int_eq(fate(1, 0), COMMITTED);
}
END_TEST

START_TEST(a_truncated_marker_waits_for_the_next_response)
{
    struct krc_completed_fetch *first = respond("d1 c2");
    size_t whole = first->records.len;
    build_word(&buffers[0], 'c', 3);
    first->records = (struct krc_bytes){buffers[0].data, _i ? buffers[0].len - 1 : whole + 20};
    respond("c3 a1");
    ck_assert_int_eq(fate(1, 0), ABORTED);
}
END_TEST

START_TEST(an_invalid_header_is_damage_although_its_batch_is_truncated)
{
    respond("d1 ?2")->records.len--;
    respond("a1");
    ck_assert_int_eq(fate(1, 0), COMMITTED);
}
END_TEST

START_TEST(a_response_that_was_dropped_does_not_count)
{
    respond("d1");
    respond("a1");
    fetch.completed_count = 1;
    ck_assert_int_eq(fate(1, 0), COMMITTED);
}
END_TEST

START_TEST(responses_may_overlap)
{
    respond("d1 d2 c2");
    next_offset = 2;
    respond("c2 a1");
    ck_assert_int_eq(fate(1, 0), ABORTED);
}
END_TEST

START_TEST(a_response_is_searched_once)
{
    respond("d1 d2 a1 a2");
    ck_assert_int_eq(fate(1, 0), ABORTED);
    responses[0].records.data = NULL;
    ck_assert_int_eq(fate(2, 1), ABORTED);
}
END_TEST

START_TEST(a_marker_at_offset_0_is_sound)
{
    if (_i == 1)
        krc_txn_fates_discard(&fates);
    respond("c1 d1 a1");
    ck_assert_int_eq(fate(1, 1), ABORTED);
}
END_TEST

START_TEST(passed_markers_are_dropped)
{
    respond("d1 d2 a1 a2 d1");
    list(1, 0);
    ck_assert_int_eq(fate(1, 0), ABORTED);
    pass_marker(1, 2, KRC_CONTROL_ABORT);
    ck_assert_int_eq(krc_markers_offset(&fates.markers, 1, 0), -1);
    ck_assert_int_eq(krc_markers_offset(&fates.markers, 2, 1), 3);
    ck_assert_int_eq(fate(1, 4), COMMITTED);
}
END_TEST

START_TEST(discarded_markers_are_searched_again)
{
    respond("d1 c1");
    ck_assert_int_eq(fate(1, 0), COMMITTED);
    krc_txn_fates_discard(&fates);
    fetch.completed_count = 0;
    next_offset = 0;
    respond("d1 a1");
    ck_assert_int_eq(fate(1, 0), ABORTED);
}
END_TEST

/* ---- Decisions without a marker ---- */

START_TEST(a_late_marker_confirms_or_contradicts_the_list)
{
    bool is_listed = _i & 1, commits = _i & 2;
    int64_t first = _i & 4 ? 7 : 0;
    if (is_listed)
        list(1, first);
    ck_assert_int_eq(fate(1, first), is_listed ? ABORTED : COMMITTED);
    ck_assert_int_eq(fate(1, first + 1), is_listed ? ABORTED : COMMITTED);
    int64_t from = pass_marker(1, 9, commits ? KRC_CONTROL_COMMIT : KRC_CONTROL_ABORT);
    ck_assert_int_eq(from, is_listed == commits ? first : -1);
    if (from >= 0) {
        SAYS(item.why, commits ? "offset 9 commits the" : "offset 9 aborts the");
        SAYS(item.why, commits ? "were left out" : "were delivered");
    }
    ck_assert_uint_eq(fates.unseen.count, 0);
    ck_assert_uint_eq(fates.unlisted, 0);
}
END_TEST

START_TEST(a_transaction_stays_aborted_unless_its_marker_may_be_missing)
{
    list(1, 5);
    ck_assert_int_eq(fate(1, 5), ABORTED);
    list_nothing();
    fates.gap_end = 5;
    krc_txn_fates_discard(&fates);
    ck_assert_int_eq(fate(1, 6), ABORTED);
    fates.gap_end = 6;
    ck_assert_int_eq(fate(1, 8), COMMITTED);
    ck_assert_int_eq(pass_marker(1, 9, KRC_CONTROL_ABORT), 8);
}
END_TEST

START_TEST(delivered_records_are_reported_although_a_later_list_is_right)
{
    ck_assert_int_eq(fate(1, 5), COMMITTED);
    list(1, 5);
    ck_assert_int_eq(fate(1, 6), ABORTED);
    ck_assert_int_eq(pass_marker(1, 9, KRC_CONTROL_ABORT), 5);
}
END_TEST

START_TEST(a_seek_forgets_decisions_and_gaps)
{
    ck_assert_int_eq(fate(2, 5), COMMITTED);
    fates.gap_end = 6;
    krc_txn_fates_forget(&fates);
    list(1, 0);
    ck_assert_int_eq(fate(1, 0), ABORTED);
    list_nothing();
    ck_assert_int_eq(fate(1, 1), ABORTED);
    ck_assert_int_eq(pass_marker(2, 9, KRC_CONTROL_ABORT), -1);
}
END_TEST

START_TEST(the_number_of_decisions_is_limited)
{
    ck_assert_int_eq(fate(1, 0), COMMITTED);
    fates.unseen.count = 1000000;
    ck_assert_int_eq(fate(1, 1), COMMITTED);
    ck_assert_int_eq(fate(2, 2), KRC_E_TOO_LARGE);
    SAYS(error.message, "more than 1000000 transactions");
    fates.unseen.count--;
    fail_at("put", KRC_E_NOMEM);
    ck_assert_int_eq(fate(2, 2), KRC_E_NOMEM);
}
END_TEST

START_TEST(a_marker_that_cannot_be_kept_is_an_error)
{
    respond("d1 a1");
    fail_at("put", KRC_E_NOMEM);
    ck_assert_int_eq(_i ? awaits(1, 0) : fate(1, 0), KRC_E_NOMEM);
}
END_TEST

/* ---- Waiting for a marker ---- */

START_TEST(nothing_waits_that_is_decided)
{
    respond("d1 d2 d3 d4 c1");
    list(2, 1);
    ck_assert_int_eq(awaits(1, 0), 0);
    ck_assert_int_eq(awaits(2, 1), 0);
    ck_assert_int_eq(fate(3, 2), COMMITTED);
    ck_assert_int_eq(awaits(3, 2), 0);
    struct krc_batch_header plain = {.producer_id = 4}, marker = data_at(4, 3);
    marker.control = true;
    ck_assert_int_eq(krc_txn_fates_await(&fates, &fetch, &plain, &error), 0);
    ck_assert_int_eq(krc_txn_fates_await(&fates, &fetch, &marker, &error), 0);
    ck_assert(fetch.until == 1000 && !fetch.awaited);
}
END_TEST

START_TEST(a_reader_waits_once_for_each_response)
{
    respond("d1");
    expects_more = false;
    ck_assert_int_eq(awaits(1, 0), 0);
    ck_assert_int_eq(fetch.until, INT64_MAX);
    expects_more = true;
    ck_assert_int_eq(awaits(1, 0), 1);
    ck_assert_int_eq(awaits(1, 0), 1);
    fetch.awaited = false; /* the response had nothing for this partition */
    ck_assert_int_eq(awaits(1, 0), 0);
    fetch.completed_count = 0;
    respond("d1");
    ck_assert_int_eq(awaits(1, 1), 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        the_marker_overrules_the_list,
        only_a_sound_marker_counts,
        damage_hides_the_markers_of_earlier_batches_only,
        a_marker_out_of_order_is_damage,
        an_invalid_header_is_damage_although_its_batch_is_truncated,
        a_response_that_was_dropped_does_not_count,
        responses_may_overlap,
        a_response_is_searched_once,
        passed_markers_are_dropped,
        discarded_markers_are_searched_again,
        a_transaction_stays_aborted_unless_its_marker_may_be_missing,
        delivered_records_are_reported_although_a_later_list_is_right,
        a_seek_forgets_decisions_and_gaps,
        the_number_of_decisions_is_limited,
        nothing_waits_that_is_decided,
        a_reader_waits_once_for_each_response,
    };
    TCase *tc = begin_tests("txnfilter/txn_fates", setup, teardown);
    for (int i = 0; i < COUNT(tests); i++)
        tcase_add_test(tc, tests[i]);
    tcase_add_loop_test(tc, a_truncated_marker_waits_for_the_next_response, 0, 2);
    tcase_add_loop_test(tc, a_marker_at_offset_0_is_sound, 0, 2);
    tcase_add_loop_test(tc, a_late_marker_confirms_or_contradicts_the_list, 0, 8);
    tcase_add_loop_test(tc, a_marker_that_cannot_be_kept_is_an_error, 0, 2);
    return end_tests("txnfilter/txn_fates", tc);
}
