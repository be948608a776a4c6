/*
 * Which batches begin a file, when timestamps are right, wrong or unordered.
 */
#include <check.h>

#include "output/rotation.h"
#include "tests/support/run.h"
#include "store_tables/sinks.h"

enum { MINUTE = 60 * 1000, HOUR = 60 * MINUTE, BATCHES = 36 /* six hours */, MANY = 100000 };
#define YEAR (INT64_C(8760) * HOUR)
#define START (50 * YEAR)

static int64_t times[MANY], newest_ms;

static void setup(void)
{
    newest_ms = -1;
    for (int i = 0; i < MANY; i++)
        times[i] = START + (int64_t)i * 10 * MINUTE;
}

static int count_files(int batches)
{
    struct krc_late_batches late = {.newest_ms = -1};
    int64_t newest = newest_ms;
    int files = 1;
    for (int i = 0; i < batches; i++)
        files += krc_rotation_step(HOUR, &newest, &late, times[i]);
    return files;
}

static int64_t random_below(int64_t limit)
{
    static uint64_t state = 1;
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (int64_t)((state >> 16) % (uint64_t)limit);
}

START_TEST(each_period_has_a_file)
{
    ck_assert_int_eq(count_files(BATCHES), 6);
    for (int i = 0; i < BATCHES; i++)
        times[i] = START + i * YEAR; /* a quiet topic */
    ck_assert_int_eq(count_files(BATCHES), BATCHES);
}
END_TEST

START_TEST(one_wrong_timestamp_anywhere)
{
    const int64_t wrong[] = {START * 1000,
                             INT64_MAX,
                             START + 100 * YEAR,
                             START + YEAR,
                             START + 24 * HOUR,
                             START - YEAR,
                             START / 1000,
                             0,
                             -1,
                             INT64_MIN};
    for (size_t w = 0; w < sizeof wrong / sizeof *wrong; w++)
        for (int i = 0; i < BATCHES; i++) {
            int64_t right = times[i];
            times[i] = wrong[w];
            int files = count_files(BATCHES);
            ck_assert_msg(files == 6 || files == 7, "%d files with %zu at %d", files, w, i);
            times[i] = right;
        }
}
END_TEST

START_TEST(wrong_timestamps_in_both_directions)
{
    times[1] = 0;
    times[7] = START + YEAR;
    times[20] = START + 2 * YEAR;
    ck_assert_int_ge(count_files(BATCHES), 6);
    ck_assert_int_le(count_files(BATCHES), 8);
}
END_TEST

START_TEST(a_clock_that_was_ahead_for_two_hours)
{
    for (int i = 6; i < 18; i++)
        times[i] += YEAR;
    ck_assert_int_eq(count_files(BATCHES), 5); /* the hour after them stays in their last file */
}
END_TEST

START_TEST(a_release_has_stored_a_wrong_timestamp)
{
    newest_ms = START * 1000;
    ck_assert_int_eq(count_files(BATCHES), 6);
    newest_ms = START + YEAR;
    ck_assert_int_eq(count_files(BATCHES), 6);
}
END_TEST

START_TEST(one_of_two_producers_is_always_wrong)
{
    const int64_t errors[] = {YEAR, -YEAR, START * 999};
    for (int e = 0; e < 3; e++) {
        for (int i = 0; i < 3600; i++)
            times[i] = START + i * 6000 + (i % 2 == 1 ? errors[e] : 0);
        ck_assert_int_ge(count_files(3600), 6);
        ck_assert_int_le(count_files(3600), 7);
    }
}
END_TEST

/* The same timestamp, or one of two, in every second to tenth batch of a minute. */
START_TEST(a_recurring_timestamp_far_ahead)
{
    for (int kinds = 1; kinds <= 2; kinds++)
        for (int every = 1 + kinds; every <= 10; every++) {
            for (int i = 0; i < 1440; i++)
                times[i] = i % every == 1 ? START + 80 * YEAR - i / every % kinds * YEAR
                                          : START + i * MINUTE;
            int files = count_files(1440);
            ck_assert_msg(files >= 24 && files <= 24 + kinds, "%d files with %d in every %d", files,
                          kinds, every);
        }
}
END_TEST

START_TEST(a_quiet_topic_passes_a_wrong_timestamp)
{
    times[1] = START + YEAR;
    for (int i = 12; i < BATCHES; i++)
        times[i] = START + (i - 11) * (YEAR / 10 + HOUR);
    ck_assert_int_eq(count_files(21), 3 + 9);           /* before it, each batch begins a file */
    ck_assert_int_eq(count_files(BATCHES), 3 + 24 - 3); /* three have to confirm the jump */
}
END_TEST

/* A batch a second, for 28 hours; some are from any time of the last year. */
START_TEST(unordered_timestamps_make_no_more_files)
{
    for (int percent = 1; percent <= 100; percent += 9) {
        for (int i = 0; i < MANY; i++)
            times[i] = START + i * 1000 - (random_below(100) < percent ? random_below(YEAR) : 0);
        ck_assert_msg(count_files(MANY) <= 50, "%d files with %d %%", count_files(MANY), percent);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        each_period_has_a_file,
        one_wrong_timestamp_anywhere,
        wrong_timestamps_in_both_directions,
        a_clock_that_was_ahead_for_two_hours,
        a_release_has_stored_a_wrong_timestamp,
        one_of_two_producers_is_always_wrong,
        a_recurring_timestamp_far_ahead,
        a_quiet_topic_passes_a_wrong_timestamp,
        unordered_timestamps_make_no_more_files,
    };
    return run_tests("output: rotation", tests, sizeof tests / sizeof *tests, setup, NULL);
}
