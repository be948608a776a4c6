/*
 * Computes the minimum and maximum of a Parquet column chunk.
 *
 * The orders are those of ColumnOrder in parquet.thrift.  Engines disagree on where NaN sorts, so a
 * chunk with one has no bounds.
 */
#include "output/parquet/bounds.h"

#include <math.h>

#include "base/bytes.h"
#include "base/utf8.h"

static double real_of(const struct krc_column *leaf, int64_t bits)
{
    float narrow;
    double wide;
    memcpy(&narrow, &(uint32_t){(uint32_t)bits}, sizeof narrow);
    memcpy(&wide, &bits, sizeof wide);
    if (leaf->type.kind == KRC_TYPE_BOOLEAN)
        return (double)bits;
    return leaf->type.kind == KRC_TYPE_FLOAT ? narrow : wide;
}

static void bound_reals(struct krc_pq_bounds *b, const struct krc_column *leaf)
{
    if (b->state == KRC_PQ_NO_VALUES) {
        b->state = KRC_PQ_BOUNDED;
        b->min.number = b->max.number = leaf->numbers[0];
    }
    double min = real_of(leaf, b->min.number), max = real_of(leaf, b->max.number);
    for (size_t i = 0; i < leaf->values; i++) {
        double real = real_of(leaf, leaf->numbers[i]);
        if (real < min) {
            min = real;
            b->min.number = leaf->numbers[i];
        } else if (real > max) {
            max = real;
            b->max.number = leaf->numbers[i];
        } else if (isnan(real)) {
            b->state = KRC_PQ_UNORDERED;
        }
    }
}

/* `sign`: the bit of the first byte that makes a number negative. */
static inline int compare_to_bound(struct krc_bytes value, const struct krc_pq_bound *bound,
                                   int sign)
{
    size_t len = (size_t)bound->number, shared = len < value.len ? len : value.len;
    if (shared > 0 && value.data[0] != bound->bytes[0])
        return (value.data[0] ^ sign) - (bound->bytes[0] ^ sign);
    int order = memcmp(value.data, bound->bytes, shared);
    return order != 0 ? order : (value.len > len) - (value.len < len);
}

static void set_bound(struct krc_pq_bound *bound, struct krc_bytes value)
{
    bound->number = (int64_t)value.len;
    memcpy(bound->bytes, value.data, value.len);
}

static bool has_ordered_bytes(const struct krc_column *leaf)
{
    return leaf->is_portable &&
           (leaf->type.kind == KRC_TYPE_STRING || leaf->type.kind == KRC_TYPE_DECIMAL);
}

void krc_pq_bounds_add_bytes(struct krc_pq_bounds *b, const struct krc_column *leaf,
                             struct krc_bytes value)
{
    int sign = leaf->type.kind == KRC_TYPE_DECIMAL ? 0x80 : 0;
    if (!has_ordered_bytes(leaf))
        return;
    if (value.len > sizeof b->min.bytes)
        value.len = sizeof b->min.bytes;
    if (b->state == KRC_PQ_NO_VALUES || compare_to_bound(value, &b->min, sign) < 0)
        set_bound(&b->min, value);
    if (b->state == KRC_PQ_NO_VALUES || compare_to_bound(value, &b->max, sign) > 0)
        set_bound(&b->max, value);
    b->state = KRC_PQ_BOUNDED;
}

/* The first 8 bytes as a number, filled up with zeros.  It reads 8 in any case. */
static inline uint64_t head_of(const uint8_t *bytes, int64_t len)
{
    uint64_t padding = UINT64_MAX >> 4 * krc_least(len, 8) >> 4 * krc_least(len, 8);
    return krc_be64(bytes) & ~padding;
}

/* Its head shows of nearly every string that it lies between the bounds. */
static void bound_bytes(struct krc_pq_bounds *b, const struct krc_column *leaf)
{
    const uint8_t *bytes = krc_column_data(leaf), *end = bytes + krc_column_bytes(leaf);
    uint64_t least = 0, greatest = 0;
    for (size_t i = 0; i < leaf->values; bytes += leaf->numbers[i++]) {
        uint64_t head = end - bytes >= 8 ? head_of(bytes, leaf->numbers[i]) : 0;
        if (head > least && head < greatest)
            continue;
        krc_pq_bounds_add_bytes(b, leaf, (struct krc_bytes){bytes, (size_t)leaf->numbers[i]});
        if (leaf->type.kind == KRC_TYPE_STRING) {
            least = head_of(b->min.bytes, b->min.number);
            greatest = head_of(b->max.bytes, b->max.number);
        }
    }
}

void krc_pq_bounds_add(struct krc_pq_bounds *b, const struct krc_column *leaf)
{
    enum krc_type_kind kind = leaf->type.kind;
    if (has_ordered_bytes(leaf))
        bound_bytes(b, leaf);
    else if (leaf->is_portable && leaf->values > 0 &&
             (kind == KRC_TYPE_BOOLEAN || kind == KRC_TYPE_FLOAT || kind == KRC_TYPE_DOUBLE))
        bound_reals(b, leaf);
}

/* A least zero is negative, and a greatest one is positive. */
static void put_real_bounds(struct krc_thrift *t, const struct krc_pq_bounds *b,
                            const struct krc_column *leaf)
{
    size_t size = leaf->type.kind == KRC_TYPE_BOOLEAN ? 1
                  : leaf->type.kind == KRC_TYPE_FLOAT ? 4
                                                      : 8;
    int64_t least_zero = size == 4 ? INT32_MIN : INT64_MIN;
    krc_thrift_plain(t, 5, real_of(leaf, b->max.number) == 0 ? 0 : b->max.number, size);
    krc_thrift_plain(t, 6, real_of(leaf, b->min.number) == 0 ? least_zero : b->min.number, size);
}

static void drop_last_character(struct krc_pq_bound *bound)
{
    do
        bound->number--;
    while (bound->number > 0 && (bound->bytes[bound->number] & 0xc0) == 0x80);
}

/* Makes a text greater than all that begin with it, and keeps it UTF-8.  False: that is impossible. */
static bool round_up_text(struct krc_pq_bound *bound)
{
    while (bound->number > 0) {
        int64_t end = bound->number;
        drop_last_character(bound);
        size_t len = (size_t)(end - bound->number);
        if (++bound->bytes[end - 1] < 0x80 ||
            krc_utf8_sequence(bound->bytes + bound->number, len) == len) {
            bound->number = end;
            return true;
        }
    }
    return false;
}

void krc_pq_put_bounds(struct krc_thrift *t, const struct krc_pq_bounds *b,
                       const struct krc_column *leaf)
{
    struct krc_pq_bound min = b->min, max = b->max;
    if (b->state != KRC_PQ_BOUNDED)
        return;
    if (!has_ordered_bytes(leaf)) {
        put_real_bounds(t, b, leaf);
        return;
    }
    if (min.number > KRC_PQ_BOUND_MAX)
        drop_last_character(&min);
    if (max.number > KRC_PQ_BOUND_MAX) {
        drop_last_character(&max);
        if (!round_up_text(&max))
            return;
    }
    krc_thrift_binary(t, 5, max.bytes, (size_t)max.number);
    krc_thrift_binary(t, 6, min.bytes, (size_t)min.number);
    krc_thrift_bool(t, 7, max.number == b->max.number); /* is_max_value_exact */
    krc_thrift_bool(t, 8, min.number == b->min.number);
}
