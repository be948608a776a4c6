/*
 * Parses and prints ISO 8601 times and durations.
 */
#include "cmd/common/times.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cmd/common/library.h"

#define DAY_MS 86400000
#define MAX_NUMBER 1000000000 /* keeps every sum here within 63 bits */

static bool take(const char **p, char c)
{
    if (**p != c)
        return false;
    ++*p;
    return true;
}

/* "10m" */
static bool parse_span(const char *text, int64_t *ms)
{
    static const char units[] = "smhd";
    static const int64_t sizes[] = {1000, 60000, 3600000, DAY_MS};
    int64_t number = 0;
    const char *p = text;
    for (; *p >= '0' && *p <= '9' && number < MAX_NUMBER; p++)
        number = 10 * number + (*p - '0');
    const char *unit = *p != '\0' ? strchr(units, *p) : NULL;
    if (p == text || unit == NULL || p[1] != '\0')
        return false;
    *ms = number * sizes[unit - units];
    return true;
}

bool cmd_parse_moment(const char *text, int64_t *ms)
{
    int64_t span = 0;
    bool is_relative = text[0] == '-' || text[0] == '+';
    if (!is_relative && strcmp(text, "now") != 0)
        return krc_parse_iso_time(text, ms);
    if (is_relative && !parse_span(text + 1, &span))
        return false;
    *ms = cmd_now_ms() + (text[0] == '-' ? -span : span);
    return true;
}

/* "12H": a number and its unit, the units in this order; a fraction before S alone. */
static bool take_part(const char **p, const char **units, int64_t *ms)
{
    static const char names[] = "DHMS";
    static const int64_t sizes[] = {DAY_MS, 3600000, 60000, 1000};
    int64_t number = 0, fraction = 0;
    const char *start = *p;
    for (; **p >= '0' && **p <= '9' && number < MAX_NUMBER; ++*p)
        number = 10 * number + (**p - '0');
    bool fractional = take(p, '.');
    if (*p == start || (fractional && !krc_take_fraction_ms(p, &fraction)) || **p == '\0')
        return false;
    const char *unit = strchr(*units, **p);
    if (unit == NULL || (fractional && *unit != 'S'))
        return false;
    *ms += number * sizes[strchr(names, *unit) - names] + fraction;
    *units = unit + 1;
    ++*p;
    return true;
}

bool cmd_parse_duration(const char *text, int64_t *ms)
{
    const char *p = text, *units = "D";
    *ms = 0;
    if (!take(&p, 'P') || *p == '\0')
        return false;
    if (*p != 'T' && !take_part(&p, &units, ms))
        return false;
    if (*p == '\0')
        return true;
    units = "HMS";
    if (!take(&p, 'T') || *p == '\0')
        return false;
    while (*p != '\0')
        if (!take_part(&p, &units, ms))
            return false;
    return true;
}

const char *cmd_parse_period(const char *text, int64_t *ms)
{
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {{"s", 1000}, {"min", 60000}, {"h", 3600000}, {"d", DAY_MS}, {"w", 7 * DAY_MS}};
    int64_t number = 0;
    const char *p = text;
    for (; *p >= '0' && *p <= '9' && number < MAX_NUMBER / 10; p++)
        number = 10 * number + (*p - '0');
    for (size_t i = 0; number > 0 && i < sizeof units / sizeof *units; i++)
        if (strcmp(p, units[i].name) == 0) {
            *ms = number * units[i].ms;
            return NULL;
        }
    return number > 0 && (*p == 'm' || *p == 'M')
               ? "minutes or months? Use min for minutes, and d or w for longer times"
               : "use a whole number above 0 with s, min, h, d or w, such as 30d";
}

void cmd_format_datetime(int64_t ms, char text[40])
{
    int64_t part = ((ms % 1000) + 1000) % 1000;
    time_t seconds = (time_t)((ms - part) / 1000);
    struct tm tm;
    if (gmtime_r(&seconds, &tm) == NULL || tm.tm_year > 9999 - 1900 || tm.tm_year < -1900) {
        snprintf(text, 40, "%lld", (long long)ms);
        return;
    }
    snprintf(text, 40, "%04d-%02u-%02uT%02u:%02u:%02u.%03uZ", (int16_t)(tm.tm_year + 1900),
             (uint8_t)(tm.tm_mon + 1), (uint8_t)tm.tm_mday, (uint8_t)tm.tm_hour, (uint8_t)tm.tm_min,
             (uint8_t)tm.tm_sec, (uint16_t)part);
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
