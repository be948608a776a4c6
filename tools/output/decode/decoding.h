/*
 * The decoding of one key or value: it reads the bytes, and passes values to a visitor.
 *
 * It remembers its first failure, and passes nothing after it.  So only loops have to check.
 */
#ifndef KRC_OUTPUT_DECODE_DECODING_H
#define KRC_OUTPUT_DECODE_DECODING_H

#include "base/bytes.h"
#include "output/decode/type.h"
#include "output/decode/visitor.h"

struct krc_decoding {
    struct krc_cursor in;
    struct krc_visitor *visitor;
    /* How many more values may be visited.  This also limits the decoding time, because each step
     * reads or visits. */
    size_t values_left;
    int rc; /* KRC_E_CORRUPT: the bytes cannot be decoded */
    krc_error *error;
};

/* Ends the decoding, and returns its result.  Leftover bytes are a failure. */
int krc_decoding_end(struct krc_decoding *d) KRC_MUST_USE;

static inline bool krc_decoding_ok(const struct krc_decoding *d)
{
    return d->rc >= 0 && !d->in.failed;
}

void krc_decoding_refuse(struct krc_decoding *d, const char *why);

/* Returns `rc`.  If that is KRC_E_CORRUPT, it marks the error as a fault of the schema, not of the record. */
static inline int krc_blame_schema(int rc, krc_error *error)
{
    return rc == KRC_E_CORRUPT ? krc_error_set_kind(KRC_KIND_UNUSABLE_SCHEMA, rc, error) : rc;
}

/* Takes `len` bytes.  The result is empty after a failure. */
static inline struct krc_bytes krc_decoding_take(struct krc_decoding *d, int64_t len)
{
    if (len < 0)
        krc_decoding_refuse(d, "a length is negative");
    d->in.failed |= (uint64_t)len > krc_left(&d->in);
    const uint8_t *data = krc_take(&d->in, (size_t)len);
    return data == NULL ? krc_bytes_of("") : (struct krc_bytes){data, (size_t)len};
}

struct krc_bytes krc_decoding_take_rest(struct krc_decoding *d);
uint64_t krc_decoding_take_fixed(struct krc_decoding *d, int len, bool little_endian);
int64_t krc_decoding_take_long_varlong(struct krc_decoding *d);

/*
 * Reads a zig-zag varint.  Lengths vary too much to be predicted, so this reads 8 bytes without a
 * loop.  False: fewer than 8 bytes are left, or the number is longer; the cursor has not moved.
 */
__attribute__((always_inline)) static inline bool krc_take_short_varlong(struct krc_cursor *in,
                                                                         int64_t *number)
{
    const uint64_t more = UINT64_C(0x8080808080808080);
    uint64_t word = krc_left(in) >= 8 ? __builtin_bswap64(krc_be64(in->p)) : more;
    uint64_t ends = ~word & more;
    if (ends == 0)
        return false;
    in->p += __builtin_ctzll(ends) / 8 + 1;
    word &= ~more & (ends ^ (ends - 1));
    word = (word & UINT64_C(0x007f007f007f007f)) | (word & UINT64_C(0x7f007f007f007f00)) >> 1;
    word = (word & UINT64_C(0x00003fff00003fff)) | (word & UINT64_C(0x3fff00003fff0000)) >> 2;
    word = (word & 0x0fffffff) | word >> 32 << 28;
    *number = (int64_t)(word >> 1) ^ -(int64_t)(word & 1);
    return true;
}

__attribute__((always_inline)) static inline int64_t
krc_decoding_take_varlong(struct krc_decoding *d)
{
    int64_t number;
    return krc_take_short_varlong(&d->in, &number) ? number : krc_decoding_take_long_varlong(d);
}

/* Reads a zig-zag varint.  It is optimised for lengths and indexes, which mostly have one byte. */
static inline int64_t krc_decoding_take_small(struct krc_decoding *d)
{
    if (d->in.p == d->in.end || *d->in.p >= 0x80)
        return krc_decoding_take_long_varlong(d);
    int byte = *d->in.p++;
    return byte >> 1 ^ -(byte & 1);
}

static inline void krc_visit(struct krc_decoding *d, const struct krc_value *value)
{
    if (d->values_left-- == 0)
        krc_decoding_refuse(d, "the data has too many values for its size");
    else if (krc_decoding_ok(d))
        d->rc = d->visitor->visit(d->visitor, value, d->error);
}

/* Most fields are *simple*: valid numbers, strings and nulls in their usual form.  Decoders read a run
 * of those in a loop that calls nothing, and leave every other field to their general code. */
enum { KRC_RUN_MAX = 64 };

/* Returns how many of the next `count` fields may be passed to the visitor in one call. */
static inline size_t krc_room_for_run(const struct krc_decoding *d, size_t count)
{
    if (!d->visitor->counts_fields || d->values_left < KRC_RUN_MAX || !krc_decoding_ok(d))
        return 0;
    return count < KRC_RUN_MAX ? count : KRC_RUN_MAX;
}

static inline void krc_visit_run(struct krc_decoding *d, const struct krc_value *values,
                                 size_t count)
{
    d->values_left -= count;
    if (count > 0)
        d->rc = d->visitor->visit_fields(d->visitor, values, count, d->error);
}

/* Passes a value to the visitor, as in KRC_VISIT(d, LIST) or KRC_VISIT(d, TIME, .integer = 1500,
 * .scale = 3). */
#define KRC_VISIT(d, ...) krc_visit(d, &(struct krc_value){.type = KRC_VALUE_##__VA_ARGS__})
void krc_visit_real(struct krc_decoding *d, int len, bool little_endian); /* reads 4 or 8 bytes */
/* Validates a UUID, and passes it to the visitor. */
void krc_visit_uuid(struct krc_decoding *d, struct krc_bytes uuid);

enum { KRC_UUID_TEXT_SIZE = 37 };
bool krc_is_uuid_text(struct krc_bytes uuid);
void krc_uuid_text(char text[KRC_UUID_TEXT_SIZE], const uint8_t bytes[16]);

/* Writes a decimal such as -12.30 into KRC_DECIMAL_TEXT_SIZE bytes, and returns the end of the text. */
char *krc_put_scaled_decimal(char *out, const struct krc_value *decimal);

#endif
