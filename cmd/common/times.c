/*
 * Parses the times and durations that users type, and prints times.
 */
#include "cmd/common/times.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/calendar.h"
#include "base/duration.h"
#include "base/iso_time.h"

#define DAY_MS 86400000

bool cmd_parse_duration(const char *text, int64_t *ms)
{
    enum { NUMBER_MAX = 1000000000 }; /* keeps the product, and a sum with it, within 63 bits */
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {{"s", 1000},    {"m", 60000},  {"min", 60000},
                 {"h", 3600000}, {"d", DAY_MS}, {"w", 7 * DAY_MS}};
    int64_t number = 0;
    const char *unit = text;
    for (; *unit >= '0' && *unit <= '9' && number < NUMBER_MAX; unit++)
        number = 10 * number + (*unit - '0');
    for (size_t i = 0; unit > text && i < sizeof units / sizeof *units; i++)
        if (strcmp(unit, units[i].name) == 0) {
            *ms = number * units[i].ms;
            return true;
        }
    return krc_parse_duration(text, ms);
}

bool cmd_parse_moment(const char *text, int64_t *ms)
{
    int64_t span = 0;
    bool is_relative = text[0] == '-' || text[0] == '+';
    if (!is_relative && strcmp(text, "now") != 0)
        return krc_parse_iso_time(text, ms);
    if (is_relative && !cmd_parse_duration(text + 1, &span))
        return false;
    *ms = cmd_now_ms() + (text[0] == '-' ? -span : span);
    return true;
}

static void put_two_digits(char *out, unsigned number)
{
    out[0] = (char)('0' + number / 10);
    out[1] = (char)('0' + number % 10);
}

/* It runs for each record of --csv, where gmtime_r and printf would take most of the time. */
void cmd_format_datetime(int64_t ms, char text[40])
{
    enum { DAYS_OF_YEAR_0 = 366, DAYS_OF_400_YEARS = 146097 };
    int64_t day = ms / DAY_MS - (ms % DAY_MS < 0);
    if (day < KRC_FIRST_DAY - DAYS_OF_YEAR_0 || day > KRC_LAST_DAY) {
        snprintf(text, 40, "%lld", (long long)ms);
        return;
    }
    /* The calendar begins with the year 1, and repeats after 400 years. */
    int cycles = day < KRC_FIRST_DAY;
    const struct krc_date date = krc_date_of((int)day + cycles * DAYS_OF_400_YEARS);
    unsigned year = (unsigned)(date.year - cycles * 400), time = (unsigned)(ms - day * DAY_MS);
    strcpy(text, "YYYY-MM-DDThh:mm:ss.fffZ");
    put_two_digits(text, year / 100);
    put_two_digits(text + 2, year % 100);
    put_two_digits(text + 5, (unsigned)date.month);
    put_two_digits(text + 8, (unsigned)date.day);
    put_two_digits(text + 11, time / 3600000);
    put_two_digits(text + 14, time / 60000 % 60);
    put_two_digits(text + 17, time / 1000 % 60);
    put_two_digits(text + 20, time / 10 % 100);
    text[22] = (char)('0' + time % 10);
}

static int64_t read_clock(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int64_t cmd_now_ms(void)
{
    return read_clock(CLOCK_REALTIME);
}

int64_t cmd_clock_ms(void)
{
    return read_clock(CLOCK_MONOTONIC);
}
