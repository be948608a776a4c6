/*
 * Parses ISO 8601 dates and times.
 */
#include "base/iso_time.h"

#include <string.h>
#include <time.h>

/* Exactly `digits` digits. */
static bool take_digits(const char **p, int digits, int *number)
{
    *number = 0;
    for (int i = 0; i < digits; i++, ++*p) {
        if (**p < '0' || **p > '9')
            return false;
        *number = 10 * *number + (**p - '0');
    }
    return true;
}

/* RFC 3339 allows its letters in lower case, too. */
static bool is_next(const char *p, char c)
{
    return *p == c || (c >= 'A' && c <= 'Z' && *p == c - 'A' + 'a');
}

static bool take(const char **p, char c)
{
    if (!is_next(*p, c))
        return false;
    ++*p;
    return true;
}

/* Reads the digits after a decimal point as milliseconds, and truncates the rest. */
static bool take_fraction_ms(const char **p, int64_t *ms)
{
    int64_t unit = 100;
    *ms = 0;
    if (**p < '0' || **p > '9')
        return false;
    for (; **p >= '0' && **p <= '9'; ++*p, unit /= 10)
        *ms += (**p - '0') * unit;
    return true;
}

/* Z, UTC, +hh, +hh:mm or +hhmm, perhaps after a space, or nothing: minutes east of Greenwich.  Java
 * appends the zone's name in brackets. */
static bool take_zone(const char **p, int *minutes)
{
    if ((*p)[0] == ' ' && (*p)[1] != '\0')
        ++*p;
    if (strcmp(*p, "UTC") == 0 || strcmp(*p, "utc") == 0)
        *p += strlen(*p);
    int hour, minute = 0, sign = **p == '-' ? -1 : 1;
    *minutes = 0;
    if (**p == '\0')
        return true;
    if (!take(p, 'Z')) {
        if ((!take(p, '+') && !take(p, '-')) || !take_digits(p, 2, &hour))
            return false;
        bool has_minutes = take(p, ':') || (**p != '\0' && **p != '[');
        if ((has_minutes && !take_digits(p, 2, &minute)) || hour > 18 || minute > 59)
            return false;
        *minutes = sign * (60 * hour + minute);
    }
    if (**p == '[' && strchr(*p, ']') != NULL)
        *p = strchr(*p, ']') + 1;
    return true;
}

static bool take_date(const char **p, struct tm *tm)
{
    int month_days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    int year, month;
    if (!take_digits(p, 4, &year))
        return false;
    char sign = **p;
    bool has_signs = take(p, '-') || take(p, '/');
    if (!take_digits(p, 2, &month) || (has_signs && !take(p, sign)) ||
        !take_digits(p, 2, &tm->tm_mday) || (!has_signs && !is_next(*p, 'T')))
        return false;
    month_days[1] += (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    tm->tm_year = year - 1900;
    tm->tm_mon = month - 1;
    return month >= 1 && month <= 12 && tm->tm_mday >= 1 && tm->tm_mday <= month_days[month - 1];
}

/* Thh:mm[:ss[.f...]] and the zone.  SQL prints a space for the T, log4j a comma for the point, and
 * the basic format no colons. */
static bool take_time(const char **p, struct tm *tm, int64_t *fraction_ms, int *minutes)
{
    if (!(take(p, 'T') || take(p, ' ')) || !take_digits(p, 2, &tm->tm_hour))
        return false;
    bool has_colons = take(p, ':');
    if (!take_digits(p, 2, &tm->tm_min))
        return false;
    bool has_seconds = has_colons ? take(p, ':') : **p >= '0' && **p <= '9';
    if (has_seconds && !take_digits(p, 2, &tm->tm_sec))
        return false;
    if ((take(p, '.') || take(p, ',')) && !take_fraction_ms(p, fraction_ms))
        return false;
    return take_zone(p, minutes) && tm->tm_hour <= 23 && tm->tm_min <= 59 && tm->tm_sec <= 59;
}

/* timegm would take a lock, and time_t may have 32 bits.  The years here begin in March, so that a
 * leap day is the last day, and they are 400 too high, so that they are positive. */
static int64_t seconds_since_1970(const struct tm *tm)
{
    enum { DAYS_BEFORE_1970 = 865565 };
    int64_t year = tm->tm_year + 1900 + 400 - (tm->tm_mon < 2);
    int64_t day = year * 365 + year / 4 - year / 100 + year / 400 +
                  (153 * ((tm->tm_mon + 10) % 12) + 2) / 5 + tm->tm_mday - 1 - DAYS_BEFORE_1970;
    return ((day * 24 + tm->tm_hour) * 60 + tm->tm_min) * 60 + tm->tm_sec;
}

bool krc_parse_iso_time(const char *text, int64_t *ms)
{
    struct tm tm = {0};
    int64_t fraction_ms = 0;
    int minutes = 0;
    const char *p = text;
    if (!take_date(&p, &tm) || (*p != '\0' && !(is_next(p, 'Z') && p[1] == '\0') &&
                                (!take_time(&p, &tm, &fraction_ms, &minutes) || *p != '\0')))
        return false;
    *ms = (seconds_since_1970(&tm) - 60 * minutes) * 1000 + fraction_ms;
    return true;
}
