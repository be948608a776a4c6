/* The rule of read_committed, with a source that only answers the filter's questions. */
#include <check.h>
#include <string.h>

#include "tests/support/build.h"
#include "tests/support/run.h"
#include "txnfilter/batch_filter.h"

enum { EPOCH = 3, PRODUCER = 7 };

struct krc_source {
    int fate, fate_calls, explain_calls;
    int64_t gap_to;
};

static struct krc_source source;
static struct krc_filter filter;
static struct krc_buffer bytes;
static struct krc_item item;
static krc_error error;

static int gap(struct krc_source *s, struct krc_item *gap_item, int64_t to, krc_error *why)
{
    (void)gap_item, (void)why;
    s->gap_to = to;
    return KRC_NOT_YET;
}

static int fate(struct krc_source *s, const struct krc_batch_header *header, krc_error *why)
{
    (void)why;
    ck_assert_int_eq(header->producer_id, PRODUCER);
    s->fate_calls++;
    return s->fate;
}

static void explain(struct krc_source *s, krc_error *why)
{
    (void)why;
    s->explain_calls++;
}

static void set_up(void)
{
    static const struct krc_filter_ops ops = {gap, fate, explain};
    filter = (struct krc_filter){.ops = &ops};
    source = (struct krc_source){.fate = KRC_TXN_ABORTED};
    item = (struct krc_item){0};
}

static void tear_down(void)
{
    krc_buffer_free(&bytes);
}

/* Builds a batch with the offsets 10 to 12. */
static void build(bool transactional)
{
    build_plain_batch(&bytes,
                      &(struct build_batch){10, .leader_epoch = EPOCH,
                                            .transactional = transactional,
                                            .producer_id = PRODUCER},
                      3);
}

static int judge(int64_t position, int64_t until)
{
    struct krc_bytes rest = {bytes.data, bytes.len};
    krc_item_begin(&item, position);
    ck_assert(krc_split_off_batch(&rest, &item.batch));
    krc_item_show(&item, until);
    item.to = item.batch.header.last_offset + 1;
    return krc_judge_batch(&filter, &source, item.batch.header.base_offset, &item, &error);
}

static void assert_passed(int64_t to, enum krc_fate why)
{
    ck_assert_int_eq(item.type, KRC_ITEM_PASSED);
    ck_assert_int_eq(item.to, to);
    ck_assert_int_eq(item.fate, why);
}

START_TEST(a_batch_without_a_transaction_is_delivered)
{
    build(false);
    ck_assert_int_eq(judge(10, KRC_NO_END), KRC_ANSWERED);
    ck_assert_int_eq(item.type, KRC_ITEM_RECORDS);
    ck_assert_int_eq(item.epoch, EPOCH);
    ck_assert_int_eq(source.fate_calls, 0);
}
END_TEST

START_TEST(the_transaction_decides)
{
    build(true);
    ck_assert_int_eq(judge(11, KRC_NO_END), KRC_ANSWERED);
    assert_passed(13, KRC_ABORTED);

    source.fate = KRC_TXN_COMMITTED;
    ck_assert_int_eq(judge(11, KRC_NO_END), KRC_ANSWERED);
    ck_assert_int_eq(item.type, KRC_ITEM_RECORDS);

    source.fate = KRC_TXN_UNDECIDED;
    ck_assert_int_eq(judge(11, KRC_NO_END), KRC_ANSWERED);
    ck_assert_int_eq(item.type, KRC_ITEM_END);
    ck_assert_int_eq(item.to, 11);
    ck_assert_ptr_null(item.batch.bytes);

    source.fate = KRC_TXN_UNKNOWN;
    ck_assert_int_eq(judge(11, KRC_NO_END), KRC_ANSWERED);
    assert_passed(13, KRC_SKIPPED);
    ck_assert_ptr_nonnull(
        strstr(item.why, "offsets 11 to 12 belong to a transaction of producer 7"));

    source.fate = KRC_E_IO;
    ck_assert_int_eq(judge(11, KRC_NO_END), KRC_E_IO);
    ck_assert_int_eq(item.type, KRC_ITEM_SHOWN);
}
END_TEST

START_TEST(read_uncommitted_delivers_aborted_records)
{
    filter.read_uncommitted = true;
    build(true);
    ck_assert_int_eq(judge(10, KRC_NO_END), KRC_ANSWERED);
    ck_assert_int_eq(item.type, KRC_ITEM_RECORDS);
}
END_TEST

START_TEST(a_gap_comes_first)
{
    build(true);
    ck_assert_int_eq(judge(9, KRC_NO_END), KRC_NOT_YET);
    ck_assert_int_eq(source.gap_to, 10);
    ck_assert_int_eq(judge(4, 6), KRC_NOT_YET);
    ck_assert_int_eq(source.gap_to, 6);
    ck_assert_int_eq(item.epoch, EPOCH);
    ck_assert_ptr_null(item.batch.bytes);
    ck_assert_int_eq(source.fate_calls, 0);
}
END_TEST

START_TEST(a_gap_has_a_message_only_if_its_rule_has_one)
{
    struct krc_gap_rule rule = {.verdict = KRC_GAP_COMPACTED};
    krc_item_begin(&item, 4);
    krc_pass_gap(&item, 6, &rule, "are missing on", "the broker");
    assert_passed(6, KRC_ABSENT);
    ck_assert_str_eq(item.why, "");

    rule = (struct krc_gap_rule){.verdict = KRC_GAP_LOST, .why = "a reason"};
    krc_pass_gap(&item, 6, &rule, "are missing on", "the broker");
    assert_passed(6, KRC_LOST);
    ck_assert_str_eq(item.why, "offsets 4 to 5 are missing on the broker: a reason");
}
END_TEST

START_TEST(a_marker_is_passed_with_its_type)
{
    build_marker(&bytes, 10, PRODUCER, 0, KRC_CONTROL_COMMIT);
    ck_assert_int_eq(judge(10, KRC_NO_END), KRC_ANSWERED);
    assert_passed(11, KRC_CONTROL);
    ck_assert_int_eq(item.control_type, KRC_CONTROL_COMMIT);
}
END_TEST

START_TEST(only_corruption_is_skipped_and_only_on_request)
{
    build_batch(&bytes, &(struct build_batch){10, .control = true,
                                              .records = &(struct build_record){0}, .count = 1});
    ck_assert_int_eq(judge(10, KRC_NO_END), KRC_E_CORRUPT);
    ck_assert_int_eq(source.explain_calls, 1);

    filter.skip_corrupt = true;
    ck_assert_int_eq(judge(10, KRC_NO_END), KRC_ANSWERED);
    assert_passed(11, KRC_SKIPPED);
    ck_assert_ptr_nonnull(strstr(item.why, "too short for a type"));
    ck_assert_int_eq(krc_pass_broken(&filter, &source, &item, KRC_E_NOMEM, &error), KRC_E_NOMEM);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_batch_without_a_transaction_is_delivered,     the_transaction_decides,
        read_uncommitted_delivers_aborted_records,      a_gap_comes_first,
        a_gap_has_a_message_only_if_its_rule_has_one,   a_marker_is_passed_with_its_type,
        only_corruption_is_skipped_and_only_on_request,
    };
    return run_tests("txnfilter/batch_filter", tests, sizeof tests / sizeof *tests, set_up,
                     tear_down);
}
