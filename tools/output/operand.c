/*
 * Reads the TEXT of a condition, and compares typed values with it.
 */
#include "output/operand.h"

#include <math.h>
#include <stdio.h>

#include "base/decimal.h"
#include "output/decode/decoding.h"
#include "util/cleanup.h"

/* ---- Reading --------------------------------------------------------------------------------- */

static int keep_reading(struct krc_arena *arena, struct krc_bytes text, struct krc_bytes *kept,
                        krc_error *error)
{
    *kept = (struct krc_bytes){(const uint8_t *)krc_arena_text(arena, text), text.len};
    return kept->data != NULL ? KRC_OK : krc_fail_nomem(error, text.len);
}

static int read_quotes(struct krc_operand *o, struct krc_arena *arena, krc_error *error)
{
    const struct krc_bytes typed = o->text;
    o->is_quoted = typed.len >= 2 && (*typed.data == '"' || *typed.data == '\'') &&
                   typed.data[typed.len - 1] == *typed.data;
    if (!o->is_quoted)
        return KRC_OK;
    o->text = o->spellings[o->spelling_count++] = (struct krc_bytes){typed.data + 1, typed.len - 2};
    KRC_AUTO(krc_buffer_free) struct krc_buffer scratch = {0};
    struct krc_cursor in = krc_cursor(typed.data, typed.len);
    struct krc_bytes unescaped;
    KRC_TRY(krc_json_take_string(&in, &scratch, &unescaped, error));
    return in.failed || krc_left(&in) > 0 || unescaped.len == o->text.len
               ? KRC_OK
               : keep_reading(arena, unescaped, &o->spellings[o->spelling_count++], error);
}

static int read_container(struct krc_operand *o, struct krc_arena *arena, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer compact = {0};
    if (o->text.len == 0 || (*o->text.data != '{' && *o->text.data != '['))
        return KRC_OK;
    int is_valid = krc_json_copy(&compact, o->text, error);
    return is_valid == 1 ? keep_reading(arena, (struct krc_bytes){compact.data, compact.len},
                                        &o->container, error)
                         : is_valid;
}

static bool is_spelt(struct krc_bytes text, const char *lower, const char *title, const char *upper)
{
    return krc_bytes_are(text, lower) || krc_bytes_are(text, title) || krc_bytes_are(text, upper);
}

int krc_operand_read(struct krc_operand *o, struct krc_bytes typed, struct krc_arena *arena,
                     krc_error *error)
{
    *o = (struct krc_operand){typed, {typed}, 1, .is_null = krc_bytes_are(typed, "null")};
    KRC_TRY(read_quotes(o, arena, error));
    o->integer = is_spelt(o->text, "true", "True", "TRUE");
    o->is_boolean = o->integer || is_spelt(o->text, "false", "False", "FALSE");
    o->is_uuid = krc_is_uuid_text(o->text);
    o->is_number = krc_json_read_number(o->text, &o->number);
    o->is_integer = o->is_number && krc_json_to_integer(&o->number, &o->integer);
    o->is_double = o->is_number && krc_json_to_real(&o->number, false, &o->as_double);
    o->is_float = o->is_number && krc_json_to_real(&o->number, true, &o->as_float);
    o->is_iso_time = krc_read_iso_instant(o->text, &o->instant);
    o->is_instant = krc_read_instant(o->text, &o->instant);
    o->is_time_of_day = !o->is_instant && krc_read_time_of_day(o->text, &o->instant);
    return read_container(o, arena, error);
}

/* ---- Order ----------------------------------------------------------------------------------- */

static enum krc_order order_of_sign(int sign)
{
    return sign < 0 ? KRC_BELOW : sign == 0 ? KRC_SAME : KRC_ABOVE;
}

/* As krc_json_read_number, in a third of the time, for the usual form of a price. */
static inline bool read_short_fraction(struct krc_bytes numeral, struct krc_json_number *number)
{
    struct krc_cursor in = krc_cursor(numeral.data, numeral.len);
    uint64_t mantissa = 0;
    size_t whole = krc_json_take_digits(&in, &mantissa);
    if (in.p == in.end || *in.p++ != '.')
        return false;
    size_t fraction = krc_json_take_digits(&in, &mantissa);
    *number =
        (struct krc_json_number){numeral, mantissa, whole + fraction, -(int64_t)fraction, false};
    return !in.failed && in.p == in.end;
}

static enum krc_order order_of_numeral(struct krc_bytes numeral, const struct krc_operand *o)
{
    struct krc_json_number number;
    return o->is_number &&
                   (read_short_fraction(numeral, &number) || krc_json_read_number(numeral, &number))
               ? order_of_sign(krc_json_compare_numbers(&number, &o->number))
               : KRC_UNORDERED;
}

static inline enum krc_order order_of_integer(int64_t integer, const struct krc_operand *o)
{
    uint8_t text[24];
    if (o->is_integer)
        return order_of_sign((integer > o->integer) - (integer < o->integer));
    return order_of_numeral(
        (struct krc_bytes){text, (size_t)(krc_put_decimal(text, integer) - text)}, o);
}

/* For an UNSIGNED or a DECIMAL. */
static enum krc_order order_of_wide_number(const struct krc_value *value,
                                           const struct krc_operand *o)
{
    char text[KRC_DECIMAL_TEXT_SIZE];
    size_t len = value->type == KRC_VALUE_DECIMAL
                     ? (size_t)(krc_put_scaled_decimal(text, value) - text)
                     : (size_t)sprintf(text, "%llu", (unsigned long long)value->integer);
    return order_of_numeral((struct krc_bytes){(const uint8_t *)text, len}, o);
}

/* The operand is rounded as the field was, so that 0.1 equals the float that is printed as 0.1. */
static enum krc_order order_of_real(const struct krc_value *value, const struct krc_operand *o)
{
    bool is_float = value->type == KRC_VALUE_FLOAT;
    double wanted = is_float ? o->as_float : o->as_double;
    if (!o->is_number || isnan(value->real))
        return KRC_UNORDERED;
    if (is_float ? o->is_float : o->is_double)
        return order_of_sign((value->real > wanted) - (value->real < wanted));
    bool is_above = isinf(value->real) ? value->real > 0 : o->number.is_negative;
    return is_above ? KRC_ABOVE : KRC_BELOW;
}

static enum krc_order order_of_time(const struct krc_value *value, const struct krc_operand *o)
{
    return (value->type == KRC_VALUE_TIME ? o->is_time_of_day : o->is_instant)
               ? order_of_sign(krc_compare_instants(krc_instant_of_value(value), o->instant))
               : order_of_integer(value->integer, o);
}

static enum krc_order order_of_uuid(struct krc_bytes uuid, const struct krc_operand *o)
{
    char text[KRC_UUID_TEXT_SIZE];
    if (uuid.len == 16) {
        krc_uuid_text(text, uuid.data);
        uuid = krc_bytes_of(text);
    }
    for (size_t i = 0; i < uuid.len && i < o->text.len; i++)
        if ((uuid.data[i] | 0x20) != (o->text.data[i] | 0x20))
            return order_of_sign((uuid.data[i] | 0x20) - (o->text.data[i] | 0x20));
    return order_of_sign((uuid.len > o->text.len) - (uuid.len < o->text.len));
}

static bool read_seconds(struct krc_bytes text, struct krc_json_number *seconds)
{
    text.len -= text.len > 0 && text.data[text.len - 1] == 's';
    return krc_json_read_number(text, seconds);
}

static enum krc_order order_of_seconds(struct krc_bytes duration, const struct krc_operand *o)
{
    struct krc_json_number seconds, wanted;
    return read_seconds(duration, &seconds) && read_seconds(o->text, &wanted)
               ? order_of_sign(krc_json_compare_numbers(&seconds, &wanted))
               : KRC_UNORDERED;
}

/* A number without quotes is never compared by its bytes, which would put 9 above 10.  Only bytes that
 * have no type may be a number. */
static enum krc_order order_of_string(const struct krc_field_value *field,
                                      const struct krc_operand *o)
{
    const struct krc_bytes string = field->value.bytes;
    bool is_time = field->string_kind == KRC_STRING_TIME;
    struct krc_instant instant;
    if ((is_time ? o->is_instant : o->is_iso_time) && krc_read_iso_instant(string, &instant))
        return order_of_sign(krc_compare_instants(instant, o->instant));
    if (is_time || o->is_null)
        return KRC_UNORDERED;
    if (field->string_kind == KRC_STRING_UUID && krc_is_uuid_text(string))
        return order_of_uuid(string, o);
    if (field->string_kind == KRC_STRING_SYMBOL && o->is_number)
        return order_of_integer(field->stored.integer, o);
    if (field->string_kind == KRC_STRING_SECONDS)
        return order_of_seconds(string, o);
    if (o->is_number && !o->is_quoted)
        return field->typing == KRC_TYPED_BY_NOTHING ? order_of_numeral(string, o) : KRC_UNORDERED;
    return order_of_sign(krc_bytes_compare(string, o->text));
}

enum krc_order krc_field_order(const struct krc_field_value *field, const struct krc_operand *o)
{
    const struct krc_value *value = &field->value;
    switch (field->state == KRC_FIELD_HAS_VALUE ? value->type : KRC_VALUE_NULL) {
    case KRC_VALUE_INTEGER:
        return order_of_integer(value->integer, o);
    case KRC_VALUE_JSON:
        return order_of_numeral(value->bytes, o);
    case KRC_VALUE_UNSIGNED:
    case KRC_VALUE_DECIMAL:
        return order_of_wide_number(value, o);
    case KRC_VALUE_FLOAT:
    case KRC_VALUE_DOUBLE:
        return order_of_real(value, o);
    case KRC_VALUE_DATE:
    case KRC_VALUE_TIME:
    case KRC_VALUE_TIMESTAMP:
    case KRC_VALUE_LOCAL_TIMESTAMP:
        return order_of_time(value, o);
    case KRC_VALUE_UUID:
        return order_of_uuid(value->bytes, o);
    case KRC_VALUE_STRING:
        return order_of_string(field, o);
    default:
        return KRC_UNORDERED;
    }
}

/* ---- Equality -------------------------------------------------------------------------------- */

static bool equals_string(const struct krc_field_value *field, const struct krc_operand *o)
{
    return krc_operand_spells(o, field->value.bytes) ||
           (field->string_kind != KRC_STRING_PLAIN && krc_field_order(field, o) == KRC_SAME);
}

static int is_printed_as(const struct krc_value *value, const struct krc_operand *o,
                         struct krc_buffer *scratch, krc_error *error)
{
    struct krc_bytes text;
    bool is_container = krc_is_container(value);
    if (is_container && o->container.data == NULL)
        return 0;
    KRC_TRY(krc_text_of_value(value, scratch, &text, error));
    return is_container ? krc_bytes_compare(text, o->container) == 0 : krc_operand_spells(o, text);
}

/* A number is never the base64 of a decimal, although it may look like that. */
[[gnu::noinline]] static int equals_in_other_form(const struct krc_field_value *field,
                                                  const struct krc_operand *o,
                                                  struct krc_buffer *scratch, krc_error *error)
{
    const struct krc_value *value = &field->value;
    struct krc_bytes text;
    if (value->type >= KRC_VALUE_DATE && value->type <= KRC_VALUE_LOCAL_TIMESTAMP && o->is_number)
        return o->is_integer && value->integer == o->integer;
    if (field->shape != NULL && o->container.data != NULL) {
        KRC_TRY(krc_field_text(field, scratch, &text, error));
        if (krc_bytes_compare(text, o->container) == 0)
            return 1;
    }
    if (o->is_number)
        return value->type == KRC_VALUE_BYTES ? is_printed_as(value, o, scratch, error) : 0;
    int equals = is_printed_as(value, o, scratch, error);
    return equals == 0 && field->stored.type != KRC_VALUE_NULL
               ? is_printed_as(&field->stored, o, scratch, error)
               : equals;
}

int krc_field_equals(const struct krc_field_value *field, const struct krc_operand *o,
                     struct krc_buffer *scratch, krc_error *error)
{
    const struct krc_value *value = &field->value;
    if (field->state != KRC_FIELD_HAS_VALUE)
        return o->is_null && !field->lacks_item;
    if (value->type == KRC_VALUE_STRING)
        return equals_string(field, o);
    if (value->type == KRC_VALUE_INTEGER)
        return o->is_integer && value->integer == o->integer;
    if (value->type == KRC_VALUE_BOOLEAN)
        return o->is_boolean && value->integer == o->integer;
    return krc_field_order(field, o) == KRC_SAME ? 1
                                                 : equals_in_other_form(field, o, scratch, error);
}
