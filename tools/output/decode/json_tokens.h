/*
 * Reads the JSON of a record token by token, without a tree.  Text that is not valid fails the cursor.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_TOKENS_H
#define KRC_OUTPUT_DECODE_JSON_TOKENS_H

#include "base/buffer.h"
#include "base/bytes.h"
#include "output/decode/visitor.h"

/* Skips blanks, and returns the next byte; 0 at the end. */
static inline uint8_t krc_json_peek(struct krc_cursor *in)
{
    for (; in->p < in->end; in->p++)
        if (*in->p > ' ' || (*in->p != ' ' && *in->p != '\n' && *in->p != '\t' && *in->p != '\r'))
            return *in->p;
    return 0;
}

static inline bool krc_json_take(struct krc_cursor *in, uint8_t c)
{
    bool is_next = (in->p < in->end && *in->p == c) || krc_json_peek(in) == c;
    in->p += is_next;
    return is_next;
}

static inline bool krc_json_take_text(struct krc_cursor *in, struct krc_bytes text)
{
    bool is_next = krc_json_peek(in) != 0 && krc_left(in) >= text.len &&
                   memcmp(in->p, text.data, text.len) == 0;
    in->p += is_next ? text.len : 0;
    return is_next;
}

/* The next quote, backslash or control character, or else the end. */
static inline const uint8_t *krc_json_end_of_plain_text(const uint8_t *p, const uint8_t *end)
{
    const uint64_t ones = UINT64_C(0x0101010101010101), low = 0x7f * ones;
    for (; end - p >= 8; p += 8) {
        uint64_t word = krc_be64(p), ascii = word & low;
        uint64_t plain = (ascii + (0x80 - ' ') * ones) & ((ascii ^ '"' * ones) + low) &
                         ((ascii ^ '\\' * ones) + low);
        uint64_t special = ~(plain | word | low);
        if (special != 0)
            return p + __builtin_clzll(special) / 8;
    }
    while (p < end && *p >= ' ' && *p != '"' && *p != '\\')
        p++;
    return p;
}

/* Reads one or more digits into `*number`, which may wrap around.  Returns the number of digits. */
static inline size_t krc_json_take_digits(struct krc_cursor *in, uint64_t *number)
{
    const uint8_t *first = in->p, *p = first;
    uint64_t n = *number;
    for (uint64_t digit; p < in->end && (digit = *p - (uint64_t)'0') <= 9; p++)
        n = n * 10 + digit;
    *number = n;
    in->p = p;
    in->failed |= p == first;
    return (size_t)(p - first);
}

/* These two take only the usual form of their token: a string without escapes, and up to 18 digits.
 * If they return false, the cursor is undefined. */
static inline bool krc_json_take_simple_string(struct krc_cursor *in, struct krc_bytes *string)
{
    if (!krc_json_take(in, '"'))
        return false;
    const uint8_t *first = in->p;
    in->p = krc_json_end_of_plain_text(first, in->end);
    *string = (struct krc_bytes){first, (size_t)(in->p - first)};
    return in->p < in->end && *in->p++ == '"';
}

static inline bool krc_json_take_simple_integer(struct krc_cursor *in, int64_t *integer)
{
    bool is_zero = krc_json_peek(in) == '0';
    uint64_t number = 0;
    size_t count = krc_json_take_digits(in, &number);
    *integer = (int64_t)number;
    return count > 0 && count <= (is_zero ? 1U : 18U) && in->p < in->end && *in->p != '.' &&
           (*in->p | 0x20) != 'e';
}

/* The text of the next value.  Only its quotes and brackets are looked at. */
struct krc_bytes krc_json_take_value(struct krc_cursor *in);

/* Appends JSON that has been checked already, without its blanks. */
int krc_json_compact(struct krc_buffer *out, struct krc_bytes valid, krc_error *error) KRC_MUST_USE;

/*
 * Moves to the value of the current object's next member with this name, which is not empty.  If there
 * is none, it moves past the object's end, and returns false.  Only quotes and braces are looked at.
 */
bool krc_json_find_member(struct krc_cursor *in, struct krc_bytes name);

/*
 * Reads a string.  The result is in the input, or in `scratch` if it had escapes.  It is not
 * necessarily UTF-8.
 */
int krc_json_take_string(struct krc_cursor *in, struct krc_buffer *scratch,
                         struct krc_bytes *string, krc_error *error) KRC_MUST_USE;

/* A JSON number, whose magnitude is `digits` * 10^`exponent`. */
struct krc_json_number {
    /* The text of the digits, including any decimal point. */
    struct krc_bytes digits;
    uint64_t mantissa; /* `digits` as an integer, if there are at most 19 digits */
    size_t count;
    int64_t exponent;
    bool is_negative;
};
/* Reads a number.  The caller must have skipped the blanks before it. */
struct krc_json_number krc_json_take_number(struct krc_cursor *in);

/* Reads a text that is one number and nothing else. */
static inline bool krc_json_read_number(struct krc_bytes text, struct krc_json_number *number)
{
    struct krc_cursor in = krc_cursor(text.data, text.len);
    *number = krc_json_take_number(&in);
    return !in.failed && krc_left(&in) == 0 && number->count != SIZE_MAX;
}

/* Compares two such numbers exactly, as memcmp compares bytes. */
int krc_json_compare_numbers(const struct krc_json_number *a, const struct krc_json_number *b);

/* Whether `real`, printed with as many digits, is the same number. */
bool krc_json_is_kept(const struct krc_json_number *number, double real);

/*
 * These convert a number.  False: it is out of range, or is not whole.  A decimal is written into
 * `room`.
 */
bool krc_json_to_magnitude(const struct krc_json_number *number, uint64_t *magnitude);
bool krc_json_to_integer(const struct krc_json_number *number, int64_t *integer);
bool krc_json_to_real(const struct krc_json_number *number, bool is_float, double *real);
bool krc_json_to_decimal(const struct krc_json_number *number, uint8_t room[KRC_DECIMAL_BYTES_MAX],
                         struct krc_value *decimal);

#endif
