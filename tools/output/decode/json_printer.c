/*
 * The visitor that prints JSON.  Dates, times, decimals and UUIDs become strings.
 */
#include "output/decode/json_printer.h"

#include "base/calendar.h"
#include "base/json.h"
#include "util/json_string.h"
#include "output/decode/decoding.h"
#include "output/decode/reals.h"

/* ---- Numbers; each function writes into room that was made, and returns the end -------------- */

static char *put_digits(char *out, const char *before, uint64_t number, int width)
{
    char text[20], *end = text + sizeof text, *first = end;
    for (; number > 0 || width > 0; number /= 10, width--)
        *--first = (char)('0' + number % 10);
    out = stpcpy(out, before);
    memcpy(out, first, (size_t)(end - first));
    return out + (end - first);
}

static char *put_integer(char *out, int64_t number)
{
    return put_digits(out, number < 0 ? "-" : "", number < 0 ? -(uint64_t)number : (uint64_t)number,
                      1);
}

static char *put_uuid(char *out, const uint8_t bytes[16])
{
    out = stpcpy(out, "\"");
    krc_uuid_text(out, bytes);
    return stpcpy(out + strlen(out), "\"");
}

/* ---- ISO 8601 -------------------------------------------------------------------------------- */

static char *put_day(char *out, int day)
{
    struct krc_date date = krc_date_of(day);
    out = put_digits(out, "\"", (uint64_t)date.year, 4);
    out = put_digits(out, "-", (uint64_t)date.month, 2);
    return put_digits(out, "-", (uint64_t)date.day, 2);
}

/* A date, a time, or both.  Outside the years 1 to 9999, or outside the day, it is the number. */
static char *put_moment(char *out, const struct krc_value *value)
{
    bool has_day = value->type != KRC_VALUE_TIME, has_clock = value->type != KRC_VALUE_DATE;
    uint64_t per_second = 1;
    for (int i = 0; i < value->scale; i++)
        per_second *= 10;
    int64_t per_day = has_clock ? 86400 * (int64_t)per_second : 1, rest = value->integer % per_day;
    int64_t day = value->integer / per_day - (rest < 0);
    uint64_t ticks = (uint64_t)(rest < 0 ? rest + per_day : rest), seconds = ticks / per_second;
    if (has_day ? day < KRC_FIRST_DAY || day > KRC_LAST_DAY : day != 0)
        return put_integer(out, value->integer);
    if (has_day)
        out = put_day(out, (int)day);
    if (has_clock) {
        out = put_digits(out, has_day ? "T" : "\"", seconds / 3600, 2);
        out = put_digits(out, ":", seconds / 60 % 60, 2);
        out = put_digits(out, ":", seconds % 60, 2);
        out = put_digits(out, ".", ticks % per_second, value->scale);
    }
    return stpcpy(out, value->type == KRC_VALUE_TIMESTAMP ? "Z\"" : "\"");
}

/* ---- Values ---------------------------------------------------------------------------------- */

enum { SHORT_MAX = KRC_DECIMAL_TEXT_SIZE }; /* what put_short writes */

static char *put_short(char *out, const struct krc_value *value)
{
    switch (value->type) {
    case KRC_VALUE_LIST:
        return stpcpy(out, "[");
    case KRC_VALUE_END_LIST:
        return stpcpy(out, "]");
    case KRC_VALUE_MAP:
    case KRC_VALUE_RECORD:
        return stpcpy(out, "{");
    case KRC_VALUE_END_MAP:
    case KRC_VALUE_END_RECORD:
        return stpcpy(out, "}");
    case KRC_VALUE_NULL:
        return stpcpy(out, "null");
    case KRC_VALUE_BOOLEAN:
        return stpcpy(out, value->integer ? "true" : "false");
    case KRC_VALUE_FLOAT:
    case KRC_VALUE_DOUBLE:
        return krc_put_real(out, value->real, value->type == KRC_VALUE_FLOAT);
    case KRC_VALUE_INTEGER:
        return put_integer(out, value->integer);
    case KRC_VALUE_UNSIGNED:
        return put_digits(out, "", (uint64_t)value->integer, 1);
    case KRC_VALUE_DECIMAL:
        return stpcpy(krc_put_scaled_decimal(stpcpy(out, "\""), value), "\"");
    case KRC_VALUE_UUID:
        return put_uuid(out, value->bytes.data);
    default:
        return put_moment(out, value);
    }
}

static int append_text(struct krc_json_printer *p, const struct krc_value *value, krc_error *error)
{
    if (value->type == KRC_VALUE_BYTES)
        return krc_json_base64(p->out, value->bytes, error);
    bool is_json = value->type == KRC_VALUE_JSON;
    int rc = (is_json ? krc_json_copy : krc_json_quote)(p->out, value->bytes, error);
    if (rc == 0)
        return krc_fail(error, KRC_E_CORRUPT,
                        is_json ? "not valid JSON" : "a string is not valid UTF-8");
    return rc > 0 && value->type == KRC_VALUE_FIELD ? krc_buffer_append(p->out, ":", 1, error) : rc;
}

static int visit(struct krc_visitor *visitor, const struct krc_value *value, krc_error *error)
{
    struct krc_json_printer *p = (struct krc_json_printer *)visitor;
    struct krc_buffer *out = p->out;
    enum krc_value_type type = value->type;
    bool is_end = type >= KRC_VALUE_END_LIST && type <= KRC_VALUE_END_RECORD;
    bool is_text = (type >= KRC_VALUE_STRING && type <= KRC_VALUE_JSON) ||
                   (type == KRC_VALUE_UUID && value->bytes.len > 16);
    if (type == KRC_VALUE_INVALID)
        return krc_fail(error, KRC_E_CORRUPT, "%.*s", (int)value->bytes.len,
                        (const char *)value->bytes.data);
    KRC_TRY(krc_buffer_reserve(out, out->len + SHORT_MAX, error));
    if (p->last > KRC_VALUE_RECORD && p->last != KRC_VALUE_FIELD && !is_end)
        out->data[out->len++] = ',';
    p->last = type;
    bool fits = !is_text || out->len + value->bytes.len <= p->limit;
    if (!is_text)
        out->len = (size_t)(put_short((char *)out->data + out->len, value) - (char *)out->data);
    else if (fits)
        KRC_TRY(append_text(p, value, error));
    return fits && out->len <= p->limit
               ? KRC_OK
               : krc_fail(error, KRC_E_CORRUPT, "the JSON would be too large");
}

struct krc_json_printer krc_json_printer_to(struct krc_buffer *out, size_t limit)
{
    return (struct krc_json_printer){{.visit = visit}, out, limit, KRC_VALUE_FIELD};
}
