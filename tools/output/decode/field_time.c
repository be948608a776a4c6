/*
 * Interprets numbers, texts and typed values as times.
 */
#include "output/decode/field_time.h"

#include "base/iso_time.h"
#include "base/calendar.h"
#include "base/decimal.h"
#include "output/decode/json_tokens.h"
#include "output/decode/json_values.h"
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

static int64_t time_of_iso_text(struct krc_bytes text)
{
    char copy[96];
    int64_t time_ms;
    if (text.len >= sizeof copy)
        return NO_TIME;
    memcpy(copy, text.data, text.len);
    copy[text.len] = '\0';
    bool is_time = strlen(copy) == text.len && krc_parse_iso_time(copy, &time_ms);
    return is_time ? time_of_ticks(time_ms, 3, 1) : NO_TIME;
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

int64_t krc_time_of_text(struct krc_bytes text)
{
    struct krc_cursor in = krc_cursor(text.data, text.len);
    struct krc_json_number number = {text, .count = text.len};
    if (krc_json_take_digits(&in, &number.mantissa) == text.len)
        return text.len > 0 ? time_of_number(number) : NO_TIME;
    if (krc_left(&in) > 0 && *in.p == '.')
        return time_of_numeral(text.data, text.data + text.len);
    return time_of_iso_text(text);
}

/* Connect's names say what an integer means, even without decode.connect.types. */
static int64_t time_in_unit(int64_t ticks, const char *unit)
{
    static const char *const timestamps[] = {"timestamp_ms", "timestamp_us", "timestamp_ns"};
    for (int i = 0; i < 3; i++)
        if (strcmp(unit, timestamps[i]) == 0)
            return time_of_ticks(ticks, 3 * (i + 1), 1);
    return strcmp(unit, "date") == 0 ? time_of_ticks(ticks, 0, 86400) : NO_TIME;
}

int64_t krc_time_of_value(const struct krc_value *value, const char *unit)
{
    char text[KRC_DECIMAL_TEXT_SIZE];
    switch (value->type) {
    case KRC_VALUE_DATE:
        return time_of_ticks(value->integer, 0, 86400);
    case KRC_VALUE_TIMESTAMP:
    case KRC_VALUE_LOCAL_TIMESTAMP:
        return time_of_ticks(value->integer, value->scale, 1);
    case KRC_VALUE_INTEGER:
    case KRC_VALUE_UNSIGNED:
        if (unit != NULL)
            return time_in_unit(value->integer, unit);
        if (value->type == KRC_VALUE_UNSIGNED && value->integer < 0) /* nanoseconds after 2262 */
            return time_of_ticks((int64_t)((uint64_t)value->integer / 10), 8, 1);
        return time_of_numeral(text, krc_put_decimal((uint8_t *)text, value->integer));
    case KRC_VALUE_FLOAT:
    case KRC_VALUE_DOUBLE:
        return time_of_numeral(text,
                               krc_put_real(text, value->real, value->type == KRC_VALUE_FLOAT));
    case KRC_VALUE_DECIMAL:
        return time_of_numeral(text, krc_put_scaled_decimal(text, value));
    case KRC_VALUE_STRING:
        return krc_time_of_text(value->bytes);
    default:
        return NO_TIME;
    }
}

/* ---- JSON ------------------------------------------------------------------------------------ */

static inline int64_t take_plain_time(struct krc_decoding *d)
{
    struct krc_buffer unescaped = {0};
    struct krc_bytes text;
    uint8_t first = krc_json_peek(&d->in);
    if (first >= '0' && first <= '9')
        return time_of_number(krc_json_take_number(&d->in));
    if (first != '"') {
        (void)krc_json_take_value(&d->in);
        return NO_TIME;
    }
    d->rc = krc_json_take_string(&d->in, &unescaped, &text, d->error);
    int64_t time_ms = krc_decoding_ok(d) ? krc_time_of_text(text) : NO_TIME;
    krc_buffer_free(&unescaped);
    return time_ms;
}

struct time_visitor {
    struct krc_visitor visitor;
    const char *unit;
    int64_t time_ms;
};

static int visit_time(struct krc_visitor *visitor, const struct krc_value *value, krc_error *error)
{
    struct time_visitor *v = (struct time_visitor *)visitor;
    (void)error;
    v->time_ms = krc_time_of_value(value, v->unit);
    return KRC_OK;
}

static bool keeps_type(const struct krc_visitor *visitor)
{
    (void)visitor;
    return true;
}

/* A text that does not fit its schema, such as an ISO time for a timestamp, is read as a text. */
__attribute__((noinline)) static int64_t take_typed_time(struct krc_decoding *d,
                                                         const struct krc_json_shape *shape)
{
    const struct krc_cursor before = d->in;
    const struct krc_bytes token = krc_json_take_value(&d->in);
    struct time_visitor s = {{visit_time, .is_typed = keeps_type}, shape->unit, NO_TIME};
    struct krc_decoding typed = {krc_cursor(token.data, token.len), &s.visitor, 1, KRC_OK,
                                 d->error};
    (void)krc_decode_json(&typed, shape);
    if ((d->rc = typed.rc) < 0 || s.time_ms >= 0 || *token.data != '"')
        return s.time_ms;
    d->in = before;
    return take_plain_time(d);
}

static bool changes_meaning(const struct krc_json_shape *shape)
{
    return shape != NULL &&
           (shape->unit != NULL || shape->kind == KRC_TYPE_DECIMAL ||
            (shape->kind >= KRC_TYPE_DATE && shape->kind <= KRC_TYPE_LOCAL_TIMESTAMP));
}

int64_t krc_take_json_time(struct krc_decoding *d, const struct krc_json_shape *shape)
{
    return changes_meaning(shape) ? take_typed_time(d, shape) : take_plain_time(d);
}
