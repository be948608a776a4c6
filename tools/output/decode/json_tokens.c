/*
 * Reads JSON token by token, following the grammar of RFC 8259.
 */
#include "output/decode/json_tokens.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/utf8.h"
#include "output/decode/reals.h"
#include "util/lanes.h"

enum { NUMBER_DIGITS_MAX = 990, MANTISSA_DIGITS = 19 };

static bool take_letter(struct krc_cursor *in, uint8_t c)
{
    if (in->p == in->end || *in->p != c)
        return false;
    in->p++;
    return true;
}

/* ---- Strings --------------------------------------------------------------------------------- */

/* After the opening quote. */
static inline void pass_string(struct krc_cursor *in)
{
    while ((in->p = krc_json_end_of_plain_text(in->p, in->end)) < in->end - 1 && *in->p == '\\')
        in->p += 2;
    in->failed |= !take_letter(in, '"');
}

/* Writes the character of the escape at the cursor, and returns the end. */
static inline uint8_t *unescape_character(struct krc_cursor *in, uint8_t *out)
{
    static const uint8_t letters[256] = {['"'] = '"',  ['\\'] = '\\', ['/'] = '/',  ['b'] = '\b',
                                         ['f'] = '\f', ['n'] = '\n',  ['r'] = '\r', ['t'] = '\t'};
    uint32_t character;
    if (letters[in->p[1]] != 0) {
        *out = letters[in->p[1]];
        in->p += 2;
        return out + 1;
    }
    size_t len = krc_utf16_unescape((const char *)in->p, krc_left(in), &character);
    in->p += len;
    in->failed |= len == 0;
    return len > 0 ? out + krc_utf8_encode((char *)out, character) : out;
}

/* Copies a string up to its closing quote, and returns the end of the copy.  `out` has room for the rest
 * of the input. */
static uint8_t *unescape_string(struct krc_cursor *in, uint8_t *out)
{
    struct krc_cursor at = *in;
    while (!at.failed && krc_left(&at) >= 2 && *at.p != '"' && *at.p >= ' ') {
        if (*at.p == '\\') {
            out = unescape_character(&at, out);
            continue;
        }
        size_t len = (size_t)(krc_json_end_of_plain_text(at.p, at.end) - at.p);
        memcpy(out, at.p, len);
        out += len;
        at.p += len;
    }
    *in = at;
    return out;
}

int krc_json_take_string(struct krc_cursor *in, struct krc_buffer *scratch,
                         struct krc_bytes *string, krc_error *error)
{
    in->failed |= !krc_json_take(in, '"');
    const uint8_t *first = in->p;
    in->p = krc_json_end_of_plain_text(first, in->end);
    *string = (struct krc_bytes){first, (size_t)(in->p - first)};
    if (in->p < in->end && *in->p == '\\') {
        KRC_TRY(krc_buffer_reserve(scratch, (size_t)(in->end - first), error));
        memcpy(scratch->data, first, string->len);
        const uint8_t *end = unescape_string(in, scratch->data + string->len);
        *string = (struct krc_bytes){scratch->data, (size_t)(end - scratch->data)};
    }
    in->failed |= !take_letter(in, '"');
    if (in->failed)
        string->len = 0;
    return KRC_OK;
}

struct krc_bytes krc_json_take_value(struct krc_cursor *in)
{
    (void)krc_json_peek(in);
    const uint8_t *first = in->p;
    for (size_t depth = 0; in->p < in->end && !in->failed;) {
        uint8_t c = *in->p;
        if (depth == 0 && (c == ',' || c == '}' || c == ']' || c <= ' '))
            break;
        in->p++;
        if (c == '"')
            pass_string(in);
        depth = depth + (c == '{' || c == '[') - (c == '}' || c == ']');
    }
    return (struct krc_bytes){first, (size_t)(in->p - first)};
}

int krc_json_compact(struct krc_buffer *out, struct krc_bytes valid, krc_error *error)
{
    KRC_TRY(krc_buffer_reserve(out, out->len + valid.len, error));
    uint8_t *end = out->data + out->len;
    for (struct krc_cursor in = krc_cursor(valid.data, valid.len); in.p < in.end;) {
        const uint8_t *first = in.p++;
        if (*first == '"') {
            pass_string(&in);
            memcpy(end, first, (size_t)(in.p - first));
            end += in.p - first;
        } else if (*first > ' ') {
            *end++ = *first;
        }
    }
    out->len = (size_t)(end - out->data);
    return KRC_OK;
}

/* ---- Members --------------------------------------------------------------------------------- */

/* If the string at `quote` is the name, and a colon follows, moves the cursor past that colon. */
static bool take_name_at(struct krc_cursor *in, const uint8_t *quote, struct krc_bytes name)
{
    struct krc_cursor at = {.p = quote + 1, .end = in->end};
    for (size_t i = 0, len; i < name.len; i += len) {
        uint8_t character[8];
        if (krc_left(&at) < 2 || *at.p == '"')
            return false;
        bool is_escape = *at.p == '\\';
        len = is_escape ? (size_t)(unescape_character(&at, character) - character) : 1;
        if (is_escape
                ? at.failed || len > name.len - i || memcmp(character, name.data + i, len) != 0
                : *at.p++ != name.data[i])
            return false;
    }
    if (!take_letter(&at, '"') || !krc_json_take(&at, ':'))
        return false;
    in->p = at.p;
    return true;
}

/* Each mask has a bit for each byte of a block.  A byte is inside a string if an odd number of quotes
 * lead up to it.  Token by token, this would take longer than all the rest of a replay. */
bool krc_json_find_member(struct krc_cursor *in, struct krc_bytes name)
{
    const unsigned last_lane = 1U << (KRC_LANES - 1);
    unsigned escaped = 0, inside = 0;
    for (size_t at = 0, len = krc_left(in), depth = 0; at < len; at += KRC_LANES) {
        krc_byte_lanes bytes = {0};
        if (len - at >= KRC_LANES)
            bytes = krc_lanes_at(in->p + at);
        else
            memcpy(&bytes, in->p + at, len - at);
        unsigned slashes = krc_bits_of((krc_byte_lanes)(bytes == '\\'));
        escaped >>= KRC_LANES;
        for (unsigned rest = slashes; rest != 0; rest &= rest - 1)
            escaped |= (rest & -rest & ~escaped) << 1;
        unsigned quotes = krc_bits_of((krc_byte_lanes)(bytes == '"')) & ~escaped;
        bool begins_inside = (inside & last_lane) != 0;
        if (begins_inside && quotes == 0)
            continue;
        inside = quotes ^ begins_inside;
        inside ^= inside << 1;
        inside ^= inside << 2;
        inside ^= inside << 4;
        inside ^= inside << 8;
        unsigned initials = krc_bits_of((krc_byte_lanes)(bytes == *name.data)) | slashes;
        unsigned braces = krc_bits_of((krc_byte_lanes)((bytes == '{') | (bytes == '}')));
        for (unsigned stops = (braces & ~inside) | (quotes & inside & (initials >> 1 | last_lane));
             stops != 0; stops &= stops - 1) {
            const uint8_t *p = in->p + at + __builtin_ctz(stops);
            if (depth == 0 && *p == '"' && take_name_at(in, p, name))
                return true;
            if (depth == 0 && *p == '}') {
                in->p = p + 1;
                return false;
            }
            depth = depth + (*p == '{') - (*p == '}');
        }
    }
    in->failed = true;
    return false;
}

/* ---- Numbers --------------------------------------------------------------------------------- */

struct krc_json_number krc_json_take_number(struct krc_cursor *in)
{
    bool is_negative = take_letter(in, '-');
    const uint8_t *first = in->p;
    uint64_t mantissa = 0, power = 0;
    size_t count = krc_json_take_digits(in, &mantissa);
    in->failed |= count > 1 && *first == '0';
    size_t fraction = take_letter(in, '.') ? krc_json_take_digits(in, &mantissa) : 0;
    size_t len = (size_t)(in->p - first);
    int64_t exponent = -(int64_t)fraction;
    count += fraction;
    if (take_letter(in, 'e') || take_letter(in, 'E')) {
        bool is_small = !take_letter(in, '+') && take_letter(in, '-');
        if (krc_json_take_digits(in, &power) > 9)
            count = SIZE_MAX; /* nothing converts it */
        else
            exponent += is_small ? -(int64_t)power : (int64_t)power;
    }
    return (struct krc_json_number){{first, len}, mantissa, count, exponent, is_negative};
}

/* Moves zeros from the end of the digits into the exponent. */
static struct krc_json_number without_zeros(struct krc_json_number n)
{
    for (; n.digits.len > 0 && n.digits.data[n.digits.len - 1] <= '0'; n.digits.len--)
        n.exponent += n.digits.data[n.digits.len - 1] == '0';
    if (n.digits.len == 0)
        n.exponent = 0;
    return n;
}

/* Removes the zeros before the first other digit, and returns how many digits are before the point. */
static int64_t remove_leading_zeros(const struct krc_json_number *n, struct krc_bytes *digits)
{
    int64_t places = (int64_t)n->count + n->exponent;
    for (*digits = n->digits; digits->len > 0 && *digits->data <= '0'; digits->len--)
        places -= *digits->data++ == '0';
    return places;
}

/* After the last digit, there are zeros. */
static int take_first_digit(struct krc_bytes *digits)
{
    for (; digits->len > 0; digits->data++, digits->len--)
        if (*digits->data != '.')
            return digits->len--, *digits->data++;
    return '0';
}

static int compare_digit_by_digit(const struct krc_json_number *a, const struct krc_json_number *b)
{
    struct krc_bytes left, right;
    int64_t left_places = remove_leading_zeros(a, &left),
            right_places = remove_leading_zeros(b, &right);
    int sign = left.len == 0 ? 0 : a->is_negative ? -1 : 1;
    int other_sign = right.len == 0 ? 0 : b->is_negative ? -1 : 1;
    if (sign != other_sign)
        return sign - other_sign;
    int order = (left_places > right_places) - (left_places < right_places);
    while (order == 0 && (left.len > 0 || right.len > 0))
        order = take_first_digit(&left) - take_first_digit(&right);
    return sign * order;
}

int krc_json_compare_numbers(const struct krc_json_number *a, const struct krc_json_number *b)
{
    enum { SHORT_DIGITS = MANTISSA_DIGITS - 6 };
    static const uint32_t powers[] = {1, 10, 100, 1000, 10000, 100000, 1000000};
    int64_t shift = a->exponent - b->exponent;
    if (a->count > SHORT_DIGITS || b->count > SHORT_DIGITS || llabs(shift) > 6 || a->is_negative ||
        b->is_negative)
        return compare_digit_by_digit(a, b);
    uint64_t left = a->mantissa * powers[shift > 0 ? shift : 0];
    uint64_t right = b->mantissa * powers[shift < 0 ? -shift : 0];
    return (left > right) - (left < right);
}

static bool to_magnitude(struct krc_json_number n, uint64_t *magnitude)
{
    bool overflows = n.exponent < 0 || n.count > NUMBER_DIGITS_MAX;
    *magnitude = 0;
    for (size_t i = 0; i < n.digits.len && !overflows; i++)
        if (n.digits.data[i] != '.')
            overflows = __builtin_mul_overflow(*magnitude, 10, magnitude) ||
                        __builtin_add_overflow(*magnitude, n.digits.data[i] - '0', magnitude);
    for (; n.exponent > 0 && !overflows; n.exponent--)
        overflows = __builtin_mul_overflow(*magnitude, 10, magnitude);
    return !overflows;
}

bool krc_json_to_magnitude(const struct krc_json_number *n, uint64_t *magnitude)
{
    *magnitude = n->mantissa;
    return (n->exponent == 0 && n->count <= MANTISSA_DIGITS) ||
           to_magnitude(without_zeros(*n), magnitude);
}

bool krc_json_to_integer(const struct krc_json_number *n, int64_t *integer)
{
    uint64_t magnitude;
    if (!krc_json_to_magnitude(n, &magnitude))
        return false;
    *integer = (int64_t)(n->is_negative ? -magnitude : magnitude);
    return magnitude <= (uint64_t)INT64_MAX + n->is_negative;
}

/* Without its point, a number reads the same in every locale. */
static double parse_real(const struct krc_json_number *n, bool is_float)
{
    char text[NUMBER_DIGITS_MAX + 24], *end = text;
    for (size_t i = 0; i < n->digits.len; i++)
        if (n->digits.data[i] != '.')
            *end++ = (char)n->digits.data[i];
    sprintf(end, "e%lld", (long long)n->exponent);
    return is_float ? strtof(text, NULL) : strtod(text, NULL);
}

/* Leading zeros, as in 0.001, do not make the mantissa wrap around. */
static bool has_whole_mantissa(const struct krc_json_number *n)
{
    size_t count = n->count;
    for (const uint8_t *at = n->digits.data; count > MANTISSA_DIGITS && *at <= '0'; at++)
        count -= *at == '0';
    return count <= MANTISSA_DIGITS;
}

bool krc_json_to_real(const struct krc_json_number *n, bool is_float, double *real)
{
    if (n->count > NUMBER_DIGITS_MAX)
        return false;
    *real = !is_float && has_whole_mantissa(n) ? krc_nearest_double(n->mantissa, n->exponent)
                                               : parse_real(n, is_float);
    *real = n->is_negative ? -*real : *real;
    return isfinite(*real);
}

/* Below 2^52, doubles lie closer together than such numbers do.  No double needs more than 17 digits. */
bool krc_json_is_kept(const struct krc_json_number *n, double real)
{
    const uint64_t least_of_17 = UINT64_C(10000000000000000);
    if (n->count > MANTISSA_DIGITS &&
        !to_magnitude((struct krc_json_number){.digits = n->digits}, &(uint64_t){0}))
        return false;
    return n->mantissa < UINT64_C(1) << 52 ||
           (isfinite(real) &&
            n->mantissa == krc_first_digits(real, n->mantissa < least_of_17 ? 16 : 17));
}

bool krc_json_to_decimal(const struct krc_json_number *number, uint8_t room[KRC_DECIMAL_BYTES_MAX],
                         struct krc_value *decimal)
{
    struct krc_json_number n = without_zeros(*number);
    if (n.count > NUMBER_DIGITS_MAX || llabs(n.exponent) > KRC_DECIMAL_SCALE_MAX)
        return false;
    size_t len = n.digits.len * 5 / 12 + 2;
    memset(room, 0, len);
    for (const uint8_t *digit = n.digits.data; digit < n.digits.data + n.digits.len; digit++) {
        int carry = n.is_negative ? '0' - *digit : *digit - '0';
        for (size_t i = len; *digit != '.' && i-- > 0;) {
            carry += room[i] * 10;
            room[i] = (uint8_t)carry;
            carry = (carry - room[i]) / 256;
        }
    }
    *decimal = (struct krc_value){KRC_VALUE_DECIMAL, (int32_t)-n.exponent, .bytes = {room, len}};
    return true;
}
