/*
 * Interprets numbers, texts and typed values as times.
 */
#include "output/decode/field_time.h"

#include "base/iso_time.h"
#include "base/calendar.h"
#include "base/decimal.h"
#include "output/decode/decoding.h"
#include "output/decode/json_tokens.h"
#include "output/decode/reals.h"

enum { NO_TIME = -1 };

static inline int64_t time_of_ticks(int64_t ticks, int scale, int64_t seconds_per_tick)
{
    const int64_t end = (KRC_LAST_DAY + INT64_C(1)) * 86400;
    if (ticks < 0)
        return NO_TIME;
    for (; scale > 0; scale--)
        ticks = (int64_t)((uint64_t)ticks / 10);
    return ticks < end / seconds_per_tick ? ticks * seconds_per_tick * 1000 : NO_TIME;
}

static bool parse_iso_text(struct krc_bytes text, int64_t *time_ms)
{
    char copy[96];
    if (text.len >= sizeof copy)
        return false;
    memcpy(copy, text.data, text.len);
    copy[text.len] = '\0';
    return strlen(copy) == text.len && krc_parse_iso_time(copy, time_ms);
}

static int64_t time_of_iso_text(struct krc_bytes text)
{
    int64_t time_ms;
    return parse_iso_text(text, &time_ms) ? time_of_ticks(time_ms, 3, 1) : NO_TIME;
}

/* YYYYMMDD[hhmm[ss[fff[fff]]]].  As a count, such a number would be before 1977, or after 2500. */
static inline int64_t time_of_compact_date(struct krc_bytes digits)
{
    uint8_t text[sizeof "20240115T103000"];
    size_t len = digits.len;
    if ((len != 8 && len != 12 && len != 14 && len != 17 && len != 20) ||
        (memcmp(digits.data, "19", 2) != 0 && memcmp(digits.data, "20", 2) != 0))
        return NO_TIME;
    memcpy(text, digits.data, 8);
    text[8] = 'T';
    memset(text + 9, '0', 6);
    memcpy(text + 9, digits.data + 8, len < 14 ? len - 8 : 6);
    return time_of_iso_text((struct krc_bytes){text, sizeof text - 1});
}

/* The number of digits before the point tells the unit.  A double could round into the next hour. */
__attribute__((always_inline)) static inline int64_t time_of_number(struct krc_json_number n)
{
    const uint8_t *digit = n.digits.data, *end = digit + n.digits.len;
    if (n.is_negative || n.count == SIZE_MAX)
        return NO_TIME;
    int64_t places = (int64_t)n.count + n.exponent, seconds = 0;
    bool is_plain = n.exponent == 0
                        ? places == (int64_t)n.digits.len
                        : (places > 0 && places < (int64_t)n.digits.len && digit[places] == '.');
    int64_t date_ms =
        is_plain ? time_of_compact_date((struct krc_bytes){digit, (size_t)places}) : NO_TIME;
    if (date_ms >= 0)
        return date_ms;
    for (; digit < end && *digit <= '0'; digit++)
        places -= *digit == '0';
    if (digit == end || places <= 8 || places > 21)
        return NO_TIME;
    int scale = 3 * ((places > 11) + (places > 14) + (places > 17));
    if (n.exponent == 0 && n.count <= 18)
        return time_of_ticks((int64_t)n.mantissa, scale, 1);
    for (places -= scale; places > 0; places--) {
        digit += digit < end && *digit == '.';
        seconds = seconds * 10 + (digit < end ? *digit++ - '0' : 0);
    }
    return time_of_ticks(seconds, 0, 1);
}

static int64_t time_of_numeral(const void *text, const void *end)
{
    struct krc_cursor in = {.p = text, .end = end};
    struct krc_json_number number = krc_json_take_number(&in);
    return in.failed || krc_left(&in) > 0 ? NO_TIME : time_of_number(number);
}

static int64_t time_of_text(struct krc_bytes text)
{
    struct krc_cursor in = krc_cursor(text.data, text.len);
    struct krc_json_number number = {text, .count = text.len};
    if (krc_json_take_digits(&in, &number.mantissa) == text.len)
        return text.len > 0 ? time_of_number(number) : NO_TIME;
    if (krc_left(&in) > 0 && *in.p == '.')
        return time_of_numeral(text.data, text.data + text.len);
    return time_of_iso_text(text);
}

/* As time_of_number.  Today's times in seconds, ms and us need no digits, because no compact date has
 * their lengths. */
static int64_t time_of_integer(int64_t count)
{
    const int64_t least_ms = INT64_C(1000000000000), least_us = 1000 * least_ms;
    uint8_t text[24];
    if (count >= least_ms / 1000 && count < least_ms / 10)
        return count * 1000;
    if (count >= least_ms && count < 10 * least_ms)
        return count / 1000 * 1000;
    if (count >= least_us && count < 10 * least_us)
        return count / 1000000 * 1000;
    return time_of_numeral(text, krc_put_decimal(text, count));
}

static int64_t time_of_other_number(const struct krc_value *value)
{
    char text[KRC_DECIMAL_TEXT_SIZE];
    return time_of_numeral(text,
                           value->type == KRC_VALUE_DECIMAL
                               ? krc_put_scaled_decimal(text, value)
                               : krc_put_real(text, value->real, value->type == KRC_VALUE_FLOAT));
}

int64_t krc_time_of_field(const struct krc_field_value *field)
{
    const struct krc_value *value = &field->value;
    if (value->type == KRC_VALUE_STRING)
        return time_of_text(value->bytes);
    if (field->has_unit)
        return NO_TIME;
    switch (value->type) {
    case KRC_VALUE_DATE:
        return time_of_ticks(value->integer, 0, 86400);
    case KRC_VALUE_TIMESTAMP:
    case KRC_VALUE_LOCAL_TIMESTAMP:
        return time_of_ticks(value->integer, value->scale, 1);
    case KRC_VALUE_INTEGER:
    case KRC_VALUE_UNSIGNED:
        if (value->type == KRC_VALUE_UNSIGNED && value->integer < 0) /* nanoseconds after 2262 */
            return time_of_ticks((int64_t)((uint64_t)value->integer / 10), 8, 1);
        return time_of_integer(value->integer);
    case KRC_VALUE_FLOAT:
    case KRC_VALUE_DOUBLE:
    case KRC_VALUE_DECIMAL:
        return time_of_other_number(value);
    case KRC_VALUE_JSON:
        return time_of_numeral(value->bytes.data, value->bytes.data + value->bytes.len);
    default:
        return NO_TIME;
    }
}

/* ---- Exact times ----------------------------------------------------------------------------- */

enum { NANOS_PER_SECOND = 1'000'000'000 };

static struct krc_instant instant_of_ticks(int64_t ticks, int scale)
{
    int64_t per_second = 1;
    while (scale-- > 0)
        per_second *= 10;
    int64_t rest = ticks % per_second;
    return (struct krc_instant){
        ticks / per_second - (rest < 0),
        (int32_t)((rest < 0 ? rest + per_second : rest) * (NANOS_PER_SECOND / per_second))};
}

struct krc_instant krc_instant_of_value(const struct krc_value *value)
{
    int64_t seconds;
    if (value->type != KRC_VALUE_DATE)
        return instant_of_ticks(value->integer, value->scale);
    if (__builtin_mul_overflow(value->integer, 86400, &seconds))
        seconds = value->integer < 0 ? INT64_MIN : INT64_MAX;
    return (struct krc_instant){.seconds = seconds};
}

/* Reads the digits after the first `skipped` ones as the fraction of a second.  A point is ignored. */
static int32_t nanos_in(const uint8_t *p, const uint8_t *end, int skipped)
{
    int32_t nanos = 0;
    for (int32_t unit = NANOS_PER_SECOND; p < end && (*p == '.' || (*p >= '0' && *p <= '9')); p++)
        if (*p != '.' && skipped-- <= 0)
            nanos += (*p - '0') * (unit /= 10);
    return nanos;
}

bool krc_read_iso_instant(struct krc_bytes text, struct krc_instant *instant)
{
    const uint8_t *p = text.data, *end = p + text.len;
    int64_t time_ms;
    if (!parse_iso_text(text, &time_ms))
        return false;
    while (p < end && *p != '.' && *p != ',' && *p != '[')
        p++;
    *instant = instant_of_ticks(time_ms, 3);
    if (p < end && *p != '[')
        instant->nanos = nanos_in(p + 1, end, 0);
    return true;
}

bool krc_is_epoch(const struct krc_field_value *field)
{
    const struct krc_value *value = &field->value;
    struct krc_instant instant;
    switch (value->type) {
    case KRC_VALUE_STRING:
        return krc_read_iso_instant(value->bytes, &instant) && instant.seconds == 0 &&
               instant.nanos == 0;
    case KRC_VALUE_DATE:
    case KRC_VALUE_TIMESTAMP:
    case KRC_VALUE_LOCAL_TIMESTAMP:
    case KRC_VALUE_INTEGER:
    case KRC_VALUE_UNSIGNED:
        return value->integer == 0 && !field->has_unit;
    default:
        return false;
    }
}

bool krc_read_instant(struct krc_bytes text, struct krc_instant *instant)
{
    enum { COMPACT_DIGITS = sizeof "YYYYMMDDhhmmss" - 1 };
    if (krc_read_iso_instant(text, instant))
        return true;
    const uint8_t *p = text.data, *end = p + text.len, *point = memchr(p, '.', text.len);
    int64_t time_ms = time_of_text(text);
    if (time_ms < 0 && (time_ms = time_of_numeral(p, end)) < 0)
        return false;
    bool is_compact = time_of_compact_date((struct krc_bytes){
                          p, point != NULL ? (size_t)(point - p) : text.len}) == time_ms;
    while (*p == '0' || *p == '.')
        p++;
    instant->seconds = time_ms / 1000;
    instant->nanos = nanos_in(
        p, end, is_compact ? COMPACT_DIGITS : krc_count_digits((uint64_t)instant->seconds));
    return true;
}

bool krc_read_time_of_day(struct krc_bytes text, struct krc_instant *instant)
{
    char full[64] = "1970-01-01T";
    size_t len = strlen(full);
    if (text.len < strlen("hh:mm") || text.data[2] != ':' || text.len > sizeof full - len)
        return false;
    memcpy(full + len, text.data, text.len);
    return krc_read_iso_instant((struct krc_bytes){(const uint8_t *)full, len + text.len}, instant);
}
