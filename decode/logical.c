/*
 * The calendar is computed here, because time_t may have 32 bits.
 */
#include "decode/logical.h"

#include <ctype.h>

/* ---- Dates and times ----------------------------------------------------------------------- */

enum { FIRST_DAY = -719162, LAST_DAY = 2932896 }; /* 0001-01-01 and 9999-12-31 */
enum { DAY_SECONDS = 86400 };

static int64_t ticks_per_second(int scale)
{
    return scale == 0 ? 1 : 10 * ticks_per_second(scale - 1);
}

static int new_year(int year)
{
    int past = year - 1;
    return FIRST_DAY + past * 365 + past / 4 - past / 100 + past / 400;
}

static void print_part(struct krc_printer *p, const char *before, int64_t number, int width)
{
    krc_print(p, before);
    krc_print_digits(p, (uint64_t)number, width);
}

static void print_day(struct krc_printer *p, int day)
{
    int year = (day - FIRST_DAY) / 365 + 1, month = 0;
    while (new_year(year) > day)
        year--;
    int leap = new_year(year + 1) - new_year(year) - 365;
    const int lengths[] = {31, 28 + leap, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    for (day -= new_year(year); day >= lengths[month]; month++)
        day -= lengths[month];
    print_part(p, "\"", year, 4);
    print_part(p, "-", month + 1, 2);
    print_part(p, "-", day + 1, 2);
}

static void print_clock(struct krc_printer *p, const char *before, int64_t ticks, int scale)
{
    int64_t per_second = ticks_per_second(scale), seconds = ticks / per_second;
    print_part(p, before, seconds / 3600, 2);
    print_part(p, ":", seconds / 60 % 60, 2);
    print_part(p, ":", seconds % 60, 2);
    print_part(p, ".", ticks % per_second, scale);
}

void krc_print_date(struct krc_printer *p, int64_t days)
{
    if (days < FIRST_DAY || days > LAST_DAY) {
        krc_print_integer(p, days);
        return;
    }
    print_day(p, (int)days);
    krc_print(p, "\"");
}

void krc_print_time(struct krc_printer *p, int64_t ticks, int scale)
{
    if (ticks < 0 || ticks >= DAY_SECONDS * ticks_per_second(scale)) {
        krc_print_integer(p, ticks);
        return;
    }
    print_clock(p, "\"", ticks, scale);
    krc_print(p, "\"");
}

void krc_print_timestamp(struct krc_printer *p, int64_t ticks, int scale, bool is_utc)
{
    int64_t per_day = DAY_SECONDS * ticks_per_second(scale), rest = ticks % per_day;
    int64_t days = ticks / per_day - (rest < 0);
    if (days < FIRST_DAY || days > LAST_DAY) {
        krc_print_integer(p, ticks);
        return;
    }
    print_day(p, (int)days);
    print_clock(p, "T", rest < 0 ? rest + per_day : rest, scale);
    krc_print(p, is_utc ? "Z\"" : "\"");
}

/* ---- Decimals ------------------------------------------------------------------------------ */

enum { DECIMAL_BYTES = 416, DECIMAL_SCALE = 1000 }; /* 1,000 digits; the time is quadratic */

static void negate(uint8_t *number, size_t len)
{
    for (unsigned carry = 1; len-- > 0; carry >>= 8) {
        carry += (uint8_t)~number[len];
        number[len] = (uint8_t)carry;
    }
}

/* Divides the number by ten, and drops its leading zeros. */
static char take_digit(uint8_t **first, const uint8_t *end)
{
    unsigned rest = 0;
    for (uint8_t *byte = *first; byte < end; byte++) {
        rest = rest << 8 | *byte;
        *byte = (uint8_t)(rest / 10);
        rest %= 10;
    }
    while (*first < end && **first == 0)
        ++*first;
    return (char)('0' + rest);
}

void krc_print_decimal(struct krc_printer *p, struct krc_bytes unscaled, int64_t scale)
{
    uint8_t number[DECIMAL_BYTES], *first = number;
    char text[3 * DECIMAL_BYTES], *at = text + sizeof text;
    if (unscaled.len == 0 || unscaled.len > DECIMAL_BYTES || scale > DECIMAL_SCALE ||
        scale < -DECIMAL_SCALE) {
        krc_printer_refuse(p, "a decimal is empty, or has more than 1000 digits");
        return;
    }
    const uint8_t *end = number + unscaled.len;
    bool is_negative = unscaled.data[0] >= 0x80;
    memcpy(number, unscaled.data, unscaled.len);
    if (is_negative)
        negate(number, unscaled.len);
    *--at = '\0';
    for (int digits = 0; first < end || digits <= scale;) {
        *--at = take_digit(&first, end);
        if (++digits == scale)
            *--at = '.';
    }
    krc_print(p, is_negative ? "\"-" : "\"");
    krc_print(p, at);
    for (; scale < 0 && *at != '0'; scale++)
        krc_print(p, "0");
    krc_print(p, "\"");
}

/* ---- UUIDs --------------------------------------------------------------------------------- */

void krc_print_uuid(struct krc_printer *p, struct krc_bytes uuid)
{
    char text[] = "........-....-....-....-............";
    bool is_text = uuid.len == strlen(text);
    for (size_t i = 0; is_text && i < uuid.len; i++)
        is_text = text[i] == '-' ? uuid.data[i] == '-' : isxdigit(uuid.data[i]) != 0;
    if (!is_text && uuid.len != 16) {
        krc_printer_refuse(p, "not a UUID of 16 bytes or 36 characters");
        return;
    }
    for (size_t i = 0; !is_text && i < 32; i++)
        *strchr(text, '.') = "0123456789abcdef"[uuid.data[i / 2] >> (i % 2 == 0 ? 4 : 0) & 15];
    krc_print_string(p, is_text ? uuid : krc_bytes_of(text));
}
