/*
 * Follows a path through JSON, Avro or the values of any decoder, and interprets the field as a time.
 */
#include "output/decode/time_search.h"

#include "base/calendar.h"
#include "base/decimal.h"
#include "output/decode/avro.h"
#include "output/decode/iso_time.h"
#include "output/decode/json_tokens.h"
#include "output/decode/json_values.h"
#include "output/decode/reals.h"

enum { NO_TIME = -1, OFF_PATH = -1 };

/* ---- What a field means.  The results are whole seconds, in milliseconds ---------------------- */

static inline int64_t time_of_ticks(int64_t ticks, int scale, int64_t seconds_per_tick)
{
    const int64_t end = (KRC_LAST_DAY + INT64_C(1)) * 86400;
    if (ticks < 0)
        return NO_TIME;
    for (; scale > 0; scale--)
        ticks /= 10;
    return ticks < end / seconds_per_tick ? ticks * seconds_per_tick * 1000 : NO_TIME;
}

/* The number of digits before the point tells the unit.  A double could round into the next hour. */
static int64_t time_of_number(struct krc_json_number n)
{
    const uint8_t *digit = n.digits.data, *end = digit + n.digits.len;
    if (n.is_negative || n.count == SIZE_MAX)
        return NO_TIME;
    int64_t places = (int64_t)n.count + n.exponent, seconds = 0;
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
    char copy[48];
    int64_t time_ms;
    struct krc_json_number number = {text, .count = text.len};
    if (krc_json_take_digits(&in, &number.mantissa) == text.len)
        return text.len > 0 ? time_of_number(number) : NO_TIME;
    if (text.len >= sizeof copy)
        return NO_TIME;
    memcpy(copy, text.data, text.len);
    copy[text.len] = '\0';
    const char *point = strchr(copy, '.');
    bool is_time = strlen(copy) == text.len && krc_parse_iso_time(copy, &time_ms) &&
                   (point == NULL || strspn(point + 1, "0123456789") <= 9);
    return is_time ? time_of_ticks(time_ms, 3, 1) : NO_TIME;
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

static int64_t time_of_value(const struct krc_value *value, const char *unit)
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
        return time_of_text(value->bytes);
    default:
        return NO_TIME;
    }
}

/* ---- JSON ------------------------------------------------------------------------------------ */

static int64_t take_plain_time(struct krc_decoding *d)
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
    int64_t time_ms = krc_decoding_ok(d) ? time_of_text(text) : NO_TIME;
    krc_buffer_free(&unescaped);
    return time_ms;
}

/* A text that does not fit its schema, such as an ISO time for a timestamp, is read as a text. */
static int64_t take_typed_time(struct krc_decoding *d, const struct krc_json_shape *shape)
{
    const struct krc_cursor before = d->in;
    const struct krc_bytes token = krc_json_take_value(&d->in), no_names = {0};
    struct krc_value_search s = krc_value_search_for(&no_names);
    struct krc_decoding typed = {krc_cursor(token.data, token.len), &s.visitor, 1, KRC_OK,
                                 d->error};
    s.unit = shape->unit;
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

static const struct krc_json_shape *shape_of_member(const struct krc_json_shape *shape,
                                                    struct krc_bytes name)
{
    if (shape != NULL && shape->kind == KRC_TYPE_RECORD)
        return krc_json_shape_field(shape, name);
    return shape != NULL && shape->kind == KRC_TYPE_MAP ? shape->members : NULL;
}

/* Of members with the same name, the last one counts. */
static int64_t find_in_json(struct krc_decoding *d, const struct krc_bytes *path,
                            const struct krc_json_shape *shape)
{
    int64_t time_ms = NO_TIME;
    if (path->data == NULL)
        return changes_meaning(shape) ? take_typed_time(d, shape) : take_plain_time(d);
    if (!krc_json_take(&d->in, '{'))
        return NO_TIME; /* the search of the outer object passes over this value */
    while (krc_decoding_ok(d) && krc_json_find_member(&d->in, *path)) {
        time_ms = find_in_json(d, path + 1, shape_of_member(shape, *path));
        if (time_ms >= 0 && krc_json_peek(&d->in) != ',' && krc_json_peek(&d->in) != '}')
            d->in.failed = true;
    }
    return time_ms;
}

void krc_search_json(struct krc_value_search *s, struct krc_decoding *d,
                     const struct krc_json_shape *shape)
{
    if (!krc_decoding_ok(d))
        return;
    s->time_ms = find_in_json(d, s->path + s->matched, shape);
    (void)krc_json_peek(&d->in);
}

/* ---- The values of a decoder ----------------------------------------------------------------- */

static bool is_name(const struct krc_bytes *path, struct krc_bytes name)
{
    return path->data != NULL && path->len == name.len && krc_begins_with(name.data, *path);
}

/* A whole value that is decoded as a string is searched like one that is not decoded. */
static int take_scalar(struct krc_value_search *s, const struct krc_value *value, krc_error *error)
{
    bool is_field = s->path[s->matched].data == NULL;
    if (value->type == KRC_VALUE_JSON ||
        (value->type == KRC_VALUE_STRING && s->depth == 0 && !is_field)) {
        struct krc_decoding d = {krc_cursor(value->bytes.data, value->bytes.len), .error = error};
        krc_search_json(s, &d, NULL);
        return krc_decoding_end(&d);
    }
    s->time_ms = is_field ? time_of_value(value, s->unit) : NO_TIME;
    return KRC_OK;
}

static int visit_for_time(struct krc_visitor *visitor, const struct krc_value *value,
                          krc_error *error)
{
    struct krc_value_search *s = (struct krc_value_search *)visitor;
    if (value->type == KRC_VALUE_FIELD) {
        if (s->matched >= s->depth - 1)
            s->matched = s->depth - 1 + is_name(&s->path[s->depth - 1], value->bytes);
    } else if (value->type <= KRC_VALUE_RECORD) {
        if (s->matched == s->depth++)
            s->is_in_map = value->type == KRC_VALUE_MAP;
    } else if (value->type <= KRC_VALUE_END_RECORD) {
        s->matched = (int)krc_least(s->matched, --s->depth);
    } else if (s->matched == s->depth) {
        return take_scalar(s, value, error);
    }
    return KRC_OK;
}

/* Protobuf's Struct and Any have their members only in the JSON form, and a Date is a time only in the
 * typed form, which is also the faster one to pass over. */
static bool is_typed_for_time(const struct krc_visitor *visitor)
{
    const struct krc_value_search *s = (const struct krc_value_search *)visitor;
    return s->matched != s->depth || (s->path[s->matched].data == NULL && !s->is_in_map);
}

struct krc_value_search krc_value_search_for(const struct krc_bytes *path)
{
    return (struct krc_value_search){
        {visit_for_time, .is_typed = is_typed_for_time}, path, .time_ms = NO_TIME};
}

/* ---- Avro ------------------------------------------------------------------------------------ */

/* Only the schema has the units of Connect's types, and tells a union from a record.  The path may name
 * a union's branch, as the output does if there are several, or leave the branch out. */
static void find_in_avro(struct krc_value_search *s, struct krc_decoding *d,
                         const struct krc_avro_type *type, int matched)
{
    const struct krc_bytes *next = &s->path[matched];
    if (type->kind == KRC_AVRO_UNION) {
        int64_t i = krc_decoding_take_small(d);
        if (i < 0 || i >= type->count) {
            krc_decoding_refuse(d, "the index of a union is out of range");
            return;
        }
        const struct krc_avro_type *branch = type->members[i].type;
        bool is_named = krc_avro_is_ambiguous(type) &&
                        is_name(next, krc_bytes_of(krc_short_name(branch->name)));
        find_in_avro(s, d, branch, matched + is_named);
    } else if (type->kind == KRC_AVRO_RECORD && next->data != NULL) {
        for (int i = 0; i < type->count && krc_decoding_ok(d); i++) {
            const struct krc_avro_member *field = &type->members[i];
            s->matched = OFF_PATH;
            if (is_name(next, (struct krc_bytes){(const uint8_t *)field->name, field->name_len}))
                find_in_avro(s, d, field->type, matched + 1);
            else
                krc_decode_avro(d, field->type, matched + 1);
        }
    } else {
        s->depth = s->matched = matched;
        s->unit = type->unit;
        krc_decode_avro(d, type, matched);
    }
}

void krc_search_avro(struct krc_value_search *s, struct krc_decoding *d,
                     const struct krc_avro_type *type)
{
    if (krc_decoding_ok(d))
        find_in_avro(s, d, type, 0);
}
