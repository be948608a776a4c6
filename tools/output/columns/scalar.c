/*
 * Converts a decoded value to the type of its column, and stores it.
 *
 * The value's schema may be older than the column's, so numbers are widened here.
 */
#include "output/columns/scalar.h"

#include "base/bytes.h"
#include "output/decode/decoding.h"
#include "util/utf8_check.h"

enum { WIDE = 16 }; /* the bytes of a decimal or a UUID */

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

bool krc_is_within_day(const struct krc_value *time)
{
    return to_time(time, time->scale, &(int64_t){time->integer});
}

static bool is_int64(const struct krc_value *value)
{
    return value->type == KRC_VALUE_INTEGER ||
           (value->type == KRC_VALUE_UNSIGNED && value->integer >= 0);
}

static bool to_real(const struct krc_value *value, enum krc_type_kind kind, int64_t *bits)
{
    const int64_t exact = INT64_C(1) << 53;
    bool is_integer = is_int64(value) && *bits >= -exact && *bits <= exact;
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

static bool to_number(const struct krc_value *value, const struct krc_column *leaf, int64_t *number)
{
    const struct krc_type *type = &leaf->type;
    enum krc_value_type is = value->type;
    int64_t n = *number = value->integer;
    bool is_signed = is_int64(value);
    switch (type->kind) {
    case KRC_TYPE_BOOLEAN:
        return is == KRC_VALUE_BOOLEAN;
    case KRC_TYPE_INT32:
        return is_signed && n == (int32_t)n;
    case KRC_TYPE_UINT32:
    case KRC_TYPE_INT64:
        return is_signed;
    case KRC_TYPE_UINT64:
        return is == KRC_VALUE_UNSIGNED || (is_signed && n >= 0);
    case KRC_TYPE_DATE:
        return is == KRC_VALUE_DATE && n == (int32_t)n &&
               (!leaf->is_portable || krc_is_readable_time(leaf, n * 86400000));
    case KRC_TYPE_TIME:
        return is == KRC_VALUE_TIME && to_time(value, type->scale, number);
    default:
        return to_real(value, type->kind, number);
    }
}

/* A two's complement number; processors of 32 bits have no __int128. */
struct int128 {
    uint64_t high, low;
};

static struct int128 times_ten(struct int128 n)
{
    uint64_t carry = ((n.low >> 32) * 10 + ((n.low & UINT32_MAX) * 10 >> 32)) >> 32;
    return (struct int128){n.high * 10 + carry, n.low * 10};
}

static struct int128 negated(struct int128 n)
{
    return (struct int128){~n.high + (n.low == 0), -n.low};
}

/* Whether a number is between -10^digits and 10^digits. */
static bool has_digits(struct int128 n, int digits)
{
    struct int128 limit = {0, 1};
    if (n.high > INT64_MAX)
        n = negated(n);
    for (; digits >= 0; digits--, limit = times_ten(limit))
        if (n.high < limit.high || (n.high == limit.high && n.low < limit.low))
            return true;
    return false;
}

static bool parse_int128(struct krc_bytes in, struct int128 *n)
{
    uint64_t sign = in.data[0] >= 0x80 ? UINT64_MAX : 0;
    *n = (struct int128){sign, sign};
    for (size_t i = 0; i < in.len; i++) {
        if (n->high >> 55 != sign >> 55)
            return false;
        *n = (struct int128){n->high << 8 | n->low >> 56, n->low << 8 | in.data[i]};
    }
    return true;
}

static bool to_decimal(const struct krc_value *value, const struct krc_type *type,
                       uint8_t out[WIDE])
{
    struct int128 n;
    int zeros = type->scale - value->scale;
    if (type->scale == 0 && (value->type == KRC_VALUE_INTEGER || value->type == KRC_VALUE_UNSIGNED))
        n = (struct int128){is_int64(value) && value->integer < 0 ? UINT64_MAX : 0,
                            (uint64_t)value->integer};
    else if (value->type != KRC_VALUE_DECIMAL || !parse_int128(value->bytes, &n))
        return false;
    if (zeros < 0 || !has_digits(n, type->precision - zeros))
        return false;
    for (; zeros > 0; zeros--)
        n = times_ten(n);
    krc_put_be64(out, n.high);
    krc_put_be64(out + 8, n.low);
    return true;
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
        return to_decimal(value, type, wide);
    bool is_text = value->type == KRC_VALUE_UUID || value->type == KRC_VALUE_STRING;
    if (type->kind == KRC_TYPE_UUID && is_text && krc_is_uuid_text(value->bytes)) {
        parse_uuid(value->bytes, wide);
        return true;
    }
    *bytes = value->bytes;
    if (value->type == KRC_VALUE_UUID)
        return type->kind == KRC_TYPE_UUID || type->kind == KRC_TYPE_BYTES;
    return value->type >= KRC_VALUE_STRING && value->type <= KRC_VALUE_BYTES &&
           (type->kind == KRC_TYPE_BYTES ||
            (type->kind == KRC_TYPE_STRING && krc_is_utf8_text(*bytes)));
}

static int64_t thousands_of(int64_t ticks)
{
    return ticks / 1000 - (ticks % 1000 < 0);
}

static enum krc_fit put_timestamp(struct krc_column *leaf, size_t slot, struct krc_value value)
{
    int scale = leaf->type.scale;
    bool is_local = leaf->type.kind == KRC_TYPE_LOCAL_TIMESTAMP;
    if (value.type != (is_local ? KRC_VALUE_LOCAL_TIMESTAMP : KRC_VALUE_TIMESTAMP))
        return KRC_UNFIT;
    for (; value.scale > scale; value.scale -= 3) {
        value.is_truncated |= value.integer % 1000 != 0;
        value.integer = thousands_of(value.integer);
    }
    int64_t ticks = value.integer;
    if ((value.is_truncated && !leaf->is_portable) || !to_ticks(&value, scale, &ticks) ||
        (scale == 3 && !krc_is_readable_time(leaf, ticks)) ||
        (scale == 6 && !krc_is_readable_time(leaf, thousands_of(ticks))))
        return KRC_UNFIT;
    krc_put_number(leaf, slot, ticks);
    return value.is_truncated ? KRC_FITS_TRUNCATED : KRC_FITS;
}

enum krc_fit krc_put_scalar(struct krc_column *leaf, size_t slot, const struct krc_value *value)
{
    enum krc_type_kind kind = leaf->type.kind;
    uint8_t wide[WIDE] = {0};
    struct krc_bytes bytes;
    int64_t number;
    if (kind == KRC_TYPE_TIMESTAMP || kind == KRC_TYPE_LOCAL_TIMESTAMP)
        return put_timestamp(leaf, slot, *value);
    if (kind <= KRC_TYPE_DOUBLE && to_number(value, leaf, &number))
        krc_put_number(leaf, slot, number);
    else if (kind > KRC_TYPE_DOUBLE && to_bytes(value, &leaf->type, wide, &bytes))
        krc_put_bytes(leaf, slot, bytes);
    else
        return KRC_UNFIT;
    return KRC_FITS;
}

/* ---- Copies ---------------------------------------------------------------------------------- */

/* False: there is a remainder. */
static bool divide_by_ten(struct int128 *n)
{
    bool is_negative = n->high > INT64_MAX;
    struct int128 m = is_negative ? negated(*n) : *n;
    uint64_t middle = m.high % 10 << 32 | m.low >> 32;
    uint64_t low = middle % 10 << 32 | (m.low & UINT32_MAX);
    m = (struct int128){m.high / 10, middle / 10 << 32 | low / 10};
    *n = is_negative ? negated(m) : m;
    return low % 10 == 0;
}

static bool drop_zeros(struct krc_value *decimal, int scale, uint8_t out[WIDE])
{
    struct int128 n;
    if (!parse_int128(decimal->bytes, &n))
        return false;
    for (; decimal->scale > scale; decimal->scale--)
        if (!divide_by_ten(&n))
            return false;
    krc_put_be64(out, n.high);
    krc_put_be64(out + 8, n.low);
    decimal->bytes = (struct krc_bytes){out, WIDE};
    return true;
}

void krc_put_copy(struct krc_column *leaf, size_t slot, struct krc_value value, int scale)
{
    uint8_t wide[WIDE];
    enum krc_type_kind kind = leaf->type.kind;
    if (leaf->slots > slot)
        krc_column_truncate(leaf, slot);
    if (scale > 0 && (value.type == KRC_VALUE_INTEGER || value.type == KRC_VALUE_TIMESTAMP ||
                      value.type == KRC_VALUE_LOCAL_TIMESTAMP)) {
        value.scale = scale;
        value.type = kind == KRC_TYPE_TIMESTAMP         ? KRC_VALUE_TIMESTAMP
                     : kind == KRC_TYPE_LOCAL_TIMESTAMP ? KRC_VALUE_LOCAL_TIMESTAMP
                                                        : KRC_VALUE_INTEGER;
    } else if (value.type != KRC_VALUE_DECIMAL || !drop_zeros(&value, leaf->type.scale, wide)) {
        return;
    }
    (void)krc_put_scalar(leaf, slot, &value);
}
