/*
 * Parses ISO 8601 durations.
 */
#include "base/duration.h"

#include <string.h>

/* Reads a number and its unit, such as "12.5S", in any locale. */
static bool take_unit(const char **text, double *number, char *unit)
{
    const char *at = *text;
    double scale = 1;
    for (*number = 0; *at >= '0' && *at <= '9'; at++)
        *number = *number * 10 + (*at - '0');
    if (at == *text)
        return false;
    if (*at == '.')
        while (*++at >= '0' && *at <= '9') {
            scale *= 10;
            *number += (*at - '0') / scale;
        }
    *unit = *at;
    *text = at + 1;
    return *unit != '\0';
}

bool krc_parse_duration(const char *text, int64_t *ms)
{
    double seconds = 0, number;
    char unit;
    if (*text++ != 'P' || *text == '\0')
        return false;
    while (*text != '\0' && *text != 'T') {
        if (!take_unit(&text, &number, &unit) || (unit != 'D' && unit != 'W'))
            return false;
        seconds += number * (unit == 'D' ? 86400 : 7 * 86400);
    }
    if (*text == 'T' && *++text == '\0')
        return false;
    while (*text != '\0') {
        if (!take_unit(&text, &number, &unit) || strchr("HMS", unit) == NULL)
            return false;
        seconds += number * (unit == 'H' ? 3600 : unit == 'M' ? 60 : 1);
    }
    if (seconds > 1e12)
        return false;
    *ms = (int64_t)(seconds * 1000 + 0.5);
    return true;
}
