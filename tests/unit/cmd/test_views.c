/*
 * Rates, sums and bounds of snapshots, with a clock of the test's own.
 */
#include "cmd/views/past.h"
#include "tests/support/run.h"

static struct snapshot *now;
static struct past past;

/* Both partitions of group g have the same end. */
static const struct view_row *take(int seconds, int64_t end, int64_t first, int64_t second)
{
    struct snapshot *before = now;
    now = calloc(1, sizeof *now);
    now->clock_ms = seconds * 1000;
    struct view_row *rows = calloc(2, sizeof *rows);
    for (int i = 0; i < 2; i++) {
        struct krc_lag lag = {"t", i, .committed = i == 0 ? first : second,
                              .log = {0, end, end, -1}, .offsets = -1};
        rows[i] = view_row_of("g", &lag);
    }
    now->rows[VIEW_PARTITIONS] = (struct view_rows){rows, 2};
    ck_assert(snapshot_finish(now, before));
    snapshot_free(before);
    return now->rows[VIEW_GROUPS].list;
}

static void expect_text(struct view_text got, const char *wanted)
{
    ck_assert_str_eq(got.text, wanted);
}

static void expect(const struct view_row *row, const char *wanted)
{
    expect_text(
        view_format("lag %g in %g out %g %s", row->lag, row->in, row->out, view_state(row).text),
        wanted);
}

START_TEST(a_group_catches_up_with_its_last_partition)
{
    expect(take(0, 1000, 0, 0), "lag 2000 in -1 out -1 behind");
    expect(take(9, 1000, 0, 0), "lag 2000 in 0 out 0 behind");
    expect(take(10, 1100, 600, 0), "lag 1600 in 20 out 60 stalled");
    expect(take(10, 1100, 600, 100), "lag 1500 in 20 out 70 never");
    expect(take(10, 1100, 600, 200), "lag 1400 in 20 out 80 90 s");
    expect(take(20, 1100, 1050, 1050), "lag 100 in 10 out 105 keeps up");
    expect(take(20, 1100, 1100, 1100), "lag 0 in 10 out 110 caught up");
}
END_TEST

START_TEST(rates_forget_the_past)
{
    take(0, 0, 0, 0);
    expect(take(30, 900, 450, 450), "lag 900 in 60 out 30 never");
    expect(take(45, 900, 450, 450), "lag 900 in 40 out 20 never");
    expect(take(60, 900, 450, 450), "lag 900 in 0 out 0 stalled");
    expect(take(61, 900, 0, 0), "lag 1800 in -1 out -1 behind");
}
END_TEST

START_TEST(new_lag_in_a_quiet_topic_is_no_alarm)
{
    take(0, 5, 5, 5);
    take(18, 5, 5, 5);
    expect(take(20, 6, 5, 5), "lag 2 in 0.1 out 0 behind");
    expect_text(view_state(take(28, 6, 5, 5)), "stalled");
}
END_TEST

START_TEST(a_topic_has_the_state_of_its_worst_group)
{
    struct view_row *rows = calloc(2, sizeof *rows);
    rows[0] = view_row_of("a", &(struct krc_lag){"t", .committed = 9, .log = {9, 9, 9, 9}});
    rows[1] = view_row_of("b", &(struct krc_lag){"t", .committed = 1, .log = {9, 9, 9, 9}});
    now = calloc(1, sizeof *now);
    now->rows[VIEW_PARTITIONS] = (struct view_rows){rows, 2};
    ck_assert(snapshot_finish(now, NULL));
    expect_text(view_state(now->rows[VIEW_TOPICS].list), "lost");
}
END_TEST

START_TEST(numbers_have_five_columns)
{
    expect_text(view_number(9999), "9999");
    expect_text(view_number(9999.6), "10.0k");
    expect_text(view_number(99950), "100k");
    expect_text(view_number(999500), "1.0M");
    expect_text(view_number((double)INT64_MAX), "9.2E");
}
END_TEST

/* The time line grows at both ends. */
START_TEST(a_million_transactions_keep_their_bins)
{
    static int64_t wanted[160][2];
    for (int i = 0; i < 1000000; i++) {
        struct krc_transaction t = {.state =
                                        i % 7 ? KRC_TRANSACTION_COMMITTED : KRC_TRANSACTION_ABORTED,
                                    .marker_time_ms = 5000000 + (i % 3 ? i : -i)};
        past_add_ended(&past, "t", &t);
        wanted[(t.marker_time_ms >> 14) % PAST_BINS][i % 7 == 0]++;
    }
    ck_assert_int_eq(past.shift, 14);
    ck_assert_mem_eq(past.lanes[0].bins, wanted, sizeof wanted);
    for (int i = 1; i < 100; i++)
        past_add_ended(&past, view_partition("t", i).text, &(struct krc_transaction){0});
    ck_assert_int_eq(past.lanes[24].total[0], 100 - 24);
}
END_TEST

START_TEST(open_transactions_are_limited)
{
    for (int i = 1000; i > 0; i--)
        past_add_open(&past, view_partition("t", 0), NULL,
                      &(struct krc_transaction){.first_time_ms = i});
    ck_assert_uint_eq(past.open.total, 1000);
    ck_assert_uint_eq(past.open.count, 100);
    ck_assert_int_eq(past.open.entries[99].transaction.first_time_ms, 100); /* the oldest stay */
}
END_TEST

static void teardown(void)
{
    snapshot_free(now);
    now = NULL;
}

int main(void)
{
    const TTest *tests[] = {a_group_catches_up_with_its_last_partition,
                            rates_forget_the_past,
                            new_lag_in_a_quiet_topic_is_no_alarm,
                            a_topic_has_the_state_of_its_worst_group,
                            numbers_have_five_columns,
                            a_million_transactions_keep_their_bins,
                            open_transactions_are_limited};
    return run_tests("views", tests, sizeof tests / sizeof *tests, NULL, teardown);
}
