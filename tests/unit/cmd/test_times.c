/*
 * Printed times, compared with those of the C library, and the grammar of durations.
 */
#include <stdio.h>
#include <time.h>

#include "cmd/common/times.h"
#include "tests/support/run.h"

static void check_time(int64_t ms, const char *wanted)
{
    char text[40];
    cmd_format_datetime(ms, text);
    ck_assert_str_eq(text, wanted);
}

START_TEST(years_of_four_digits)
{
    for (int64_t second = -62167219200; second <= 253402300799; second += 7654321) {
        char wanted[100];
        struct tm tm;
        if ((time_t)second != second) /* the C library's times have 32 bits */
            continue;
        int ms = (int)(random() % 1000);
        ck_assert_ptr_nonnull(gmtime_r(&(time_t){(time_t)second}, &tm));
        snprintf(wanted, sizeof wanted, "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", tm.tm_year + 1900,
                 tm.tm_mon + 1, tm.tm_mday, tm.tm_hour, tm.tm_min, tm.tm_sec, ms);
        check_time(second * 1000 + ms, wanted);
    }
    check_time(-1, "1969-12-31T23:59:59.999Z");
    check_time(-62167219200000, "0000-01-01T00:00:00.000Z");
    check_time(253402300799999, "9999-12-31T23:59:59.999Z");
}
END_TEST

START_TEST(other_years_stay_numbers)
{
    check_time(-62167219200001, "-62167219200001");
    check_time(253402300800000, "253402300800000");
    check_time(INT64_MIN, "-9223372036854775808");
    check_time(INT64_MAX, "9223372036854775807");
}
END_TEST

START_TEST(all_flags_share_one_grammar_of_durations)
{
    static const struct {
        const char *text;
        int64_t ms; /* -1: refused */
    } cases[] = {{"0s", 0},         {"90s", 90000},    {"15m", 900000},
                 {"15min", 900000}, {"PT15M", 900000}, {"2h", 7200000},
                 {"1d", 86400000},  {"1w", 604800000}, {"P1W", 604800000},
                 {"", -1},          {"15", -1},        {"h", -1},
                 {"15M", -1},       {"-1h", -1},       {"1.5h", -1},
                 {"P1M", -1},       {"15mins", -1},    {"99999999999w", -1}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        int64_t ms = -1;
        ck_assert_int_eq(cmd_parse_duration(cases[i].text, &ms), cases[i].ms >= 0);
        ck_assert_int_eq(ms, cases[i].ms);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {years_of_four_digits, other_years_stay_numbers,
                                  all_flags_share_one_grammar_of_durations};
    return run_tests("cmd: times", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
