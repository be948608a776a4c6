/*
 * The value's schema may be older than the column's, so numbers are widened here.
 */
#include "output/columns/scalar.h"

#include "base/utf8.h"
#include "output/decode/decoding.h"

enum { WIDE = 16 }; /* the bytes of a decimal or a UUID */

size_t krc_utf8_prefix(struct krc_bytes text)
{
    size_t at = 0;
    while (at < text.len % 8 && text.data[at] < 0x80)
        at++;
    for (size_t n = 1; n > 0 && at < text.len; at += n) {
        uint64_t word = UINT64_MAX;
        if (text.len - at >= sizeof word)
            memcpy(&word, text.data + at, sizeof word);
        if ((word & UINT64_C(0x8080808080808080)) == 0)
            n = sizeof word;
        else
            n = text.data[at] < 0x80 ? 1 : krc_utf8_sequence(text.data + at, text.len - at);
    }
    return at;
}

static bool to_ticks(const struct krc_value *value, int scale, int64_t *ticks)
{
    for (int i = value->scale; i < scale; i++)
        if (__builtin_mul_overflow(*ticks, 10, ticks))
            return false;
    return value->scale <= scale;
}

/* Readers reject a time that is not within a day. */
static bool to_time(const struct krc_value *value, int scale, int64_t *ticks)
{
    int64_t day = 86400;
    return to_ticks(value, scale, ticks) && to_ticks(&(struct krc_value){0}, scale, &day) &&
           *ticks >= 0 && *ticks < day;
}

static bool to_real(const struct krc_value *value, enum krc_type_kind kind, int64_t *bits)
{
    const int64_t exact = INT64_C(1) << 53;
    bool is_integer = value->type == KRC_VALUE_INTEGER && *bits >= -exact && *bits <= exact;
    double wide = is_integer ? (double)*bits : value->real;
    if (kind == KRC_TYPE_FLOAT && value->type == KRC_VALUE_FLOAT) {
        union {
            float real;
            uint32_t bits;
        } narrow = {(float)wide};
        *bits = narrow.bits;
        return true;
    }
    memcpy(bits, &wide, sizeof wide);
    return kind == KRC_TYPE_DOUBLE &&
           (is_integer || value->type == KRC_VALUE_FLOAT || value->type == KRC_VALUE_DOUBLE);
}

static bool to_number(const struct krc_value *value, const struct krc_type *type, int64_t *number)
{
    enum krc_value_type is = value->type;
    int64_t n = *number = value->integer;
    bool is_signed = is == KRC_VALUE_INTEGER || (is == KRC_VALUE_UNSIGNED && n >= 0);
    switch (type->kind) {
    case KRC_TYPE_BOOLEAN:
        return is == KRC_VALUE_BOOLEAN;
    case KRC_TYPE_INT32:
        return is_signed && n == (int32_t)n;
    case KRC_TYPE_INT64:
        return is_signed;
    case KRC_TYPE_UINT64:
        return is == KRC_VALUE_UNSIGNED || (is_signed && n >= 0);
    case KRC_TYPE_DATE:
        return is == KRC_VALUE_DATE && n == (int32_t)n;
    case KRC_TYPE_TIME:
        return is == KRC_VALUE_TIME && to_time(value, type->scale, number);
    case KRC_TYPE_TIMESTAMP:
        return is == KRC_VALUE_TIMESTAMP && to_ticks(value, type->scale, number);
    case KRC_TYPE_LOCAL_TIMESTAMP:
        return is == KRC_VALUE_LOCAL_TIMESTAMP && to_ticks(value, type->scale, number);
    default:
        return to_real(value, type->kind, number);
    }
}

/* Whether a big-endian number of WIDE + 1 bytes is between -10^38 and 10^38. */
static bool has_38_digits(const uint8_t *number)
{
    static const uint8_t above[WIDE + 1] = {0x00, 0x4b, 0x3b, 0x4c, 0xa8, 0x5a, 0x86,
                                            0xc4, 0x7a, 0x09, 0x8a, 0x22, 0x40};
    static const uint8_t below[WIDE + 1] = {0xff, 0xb4, 0xc4, 0xb3, 0x57, 0xa5, 0x79,
                                            0x3b, 0x85, 0xf6, 0x75, 0xdd, 0xc0};
    return memcmp(number, above, sizeof above) < 0 || memcmp(number, below, sizeof below) > 0;
}

static bool to_decimal(const struct krc_value *value, int scale, uint8_t out[WIDE])
{
    struct krc_bytes in = value->bytes;
    uint8_t sign = in.data[0] >= 0x80 ? 0xff : 0, number[WIDE + 1];
    for (; in.len > WIDE && in.data[0] == sign; in.len--)
        in.data++;
    if (in.len > WIDE || value->scale > scale)
        return false;
    memset(number, sign, sizeof number);
    memcpy(number + sizeof number - in.len, in.data, in.len);
    for (int digits = value->scale; digits < scale && has_38_digits(number); digits++)
        for (unsigned i = sizeof number, carry = 0; i-- > 0; carry >>= 8)
            number[i] = (uint8_t)(carry += number[i] * 10U);
    memcpy(out, number + 1, WIDE);
    return has_38_digits(number);
}

static void parse_uuid(struct krc_bytes text, uint8_t out[WIDE])
{
    for (size_t i = 0, digits = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        if (c != '-') {
            out[digits / 2] = (uint8_t)(out[digits / 2] << 4 | ((c & 15) + (c > '9' ? 9 : 0)));
            digits++;
        }
    }
}

static bool to_bytes(const struct krc_value *value, const struct krc_type *type, uint8_t wide[WIDE],
                     struct krc_bytes *bytes)
{
    *bytes = (struct krc_bytes){wide, WIDE};
    if (type->kind == KRC_TYPE_DECIMAL)
        return value->type == KRC_VALUE_DECIMAL && to_decimal(value, type->scale, wide);
    bool is_text = value->type == KRC_VALUE_UUID || value->type == KRC_VALUE_STRING;
    if (type->kind == KRC_TYPE_UUID && is_text && krc_is_uuid_text(value->bytes)) {
        parse_uuid(value->bytes, wide);
        return true;
    }
    *bytes = value->bytes;
    if (type->kind == KRC_TYPE_UUID)
        return value->type == KRC_VALUE_UUID;
    return value->type >= KRC_VALUE_STRING && value->type <= KRC_VALUE_BYTES &&
           (type->kind == KRC_TYPE_BYTES ||
            (type->kind == KRC_TYPE_STRING && krc_utf8_prefix(*bytes) == bytes->len));
}

bool krc_put_scalar(struct krc_column *leaf, int repetition, const struct krc_value *value)
{
    uint8_t wide[WIDE] = {0};
    struct krc_bytes bytes;
    int64_t number;
    if (leaf->type.kind <= KRC_TYPE_DOUBLE && to_number(value, &leaf->type, &number))
        krc_put_number(leaf, repetition, number);
    else if (leaf->type.kind > KRC_TYPE_DOUBLE && to_bytes(value, &leaf->type, wide, &bytes))
        krc_put_bytes(leaf, repetition, bytes);
    else
        return false;
    return true;
}
