/*
 * Passes over JSON, and checks it as strictly as krc_json_copy does, but copies nothing.
 *
 * `last` points to a closing bracket at the end of the text.  That stops each number and each run of
 * blanks, so only strings need a test for the end.  Each function returns the position after what it
 * has passed, or NULL if that is not valid.  Only a container at `depth` 0 may pass `last` itself.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_SYNTAX_H
#define KRC_OUTPUT_DECODE_JSON_SYNTAX_H

#include "output/decode/visitor.h"
#include "util/lanes.h"

static inline bool krc_json_is_blank(uint8_t c)
{
    return c <= ' ' && (c == ' ' || c == '\n' || c == '\t' || c == '\r');
}

/* Most JSON has no blanks, or single spaces. */
[[gnu::always_inline]] static inline const uint8_t *krc_json_pass_blanks(const uint8_t *p)
{
    if (__builtin_expect(*p > ' ', 1))
        return p;
    if (__builtin_expect(*p == ' ' && p[1] > ' ', 1))
        return p + 1;
    while (krc_json_is_blank(*p))
        p++;
    return p;
}

/* Stops at a quote, a backslash, a control character, a byte that is not ASCII, or `last`. */
[[gnu::always_inline]] static inline const uint8_t *krc_json_pass_ascii(const uint8_t *p,
                                                                        const uint8_t *last)
{
    /* The XOR puts the quote directly after the control characters, so one comparison finds both. */
    for (; __builtin_expect((uintptr_t)p <= (uintptr_t)last - KRC_LANES, 1); p += KRC_LANES) {
        const krc_signed_lanes bytes = (krc_signed_lanes)krc_lanes_at(p);
        unsigned stops =
            krc_bits_of((krc_byte_lanes)(((bytes ^ ('"' ^ ' ')) <= ' ') | (bytes == '\\')));
        if (__builtin_expect(stops != 0, 1))
            return p + __builtin_ctz(stops);
    }
    while (p < last && (int8_t)*p >= ' ' && *p != '"' && *p != '\\')
        p++;
    return p;
}

/* `p` is between two characters of a string. */
const uint8_t *krc_json_pass_rest_of_string(const uint8_t *p, const uint8_t *last);

/* `p` is at the opening quote. */
[[gnu::always_inline]] static inline const uint8_t *krc_json_pass_string(const uint8_t *p,
                                                                         const uint8_t *last)
{
    p = krc_json_pass_ascii(p + 1, last);
    return __builtin_expect(*p == '"', 1) ? p + 1 : krc_json_pass_rest_of_string(p, last);
}

static inline bool krc_is_digit(uint8_t c)
{
    return (uint8_t)(c - '0') <= 9;
}

static inline const uint8_t *krc_json_pass_digits(const uint8_t *p)
{
    if (!krc_is_digit(*p))
        return NULL;
    while (krc_is_digit(*++p))
        continue;
    return p;
}

[[gnu::always_inline]] static inline const uint8_t *krc_json_pass_number(const uint8_t *p)
{
    if (*p == '-')
        p++;
    p = *p == '0' ? p + 1 : krc_json_pass_digits(p);
    if (p == NULL || *p == ',')
        return p;
    if (*p == '.')
        p = krc_json_pass_digits(p + 1);
    if (p != NULL && (*p | 0x20) == 'e')
        p = krc_json_pass_digits(p + 1 + (p[1] == '+' || p[1] == '-'));
    return p;
}

/* `p` is where the container should end.  `opening` is its first bracket. */
static inline const uint8_t *krc_json_pass_closing(const uint8_t *p, const uint8_t *last,
                                                   uint8_t opening, int depth)
{
    static_assert('{' + 2 == '}' && '[' + 2 == ']');
    return *p == opening + 2 && (p < last || depth == 0) ? p + 1 : NULL;
}

/* `p` is at the opening bracket, inside `depth` other containers. */
const uint8_t *krc_json_pass_container(const uint8_t *p, const uint8_t *last, int depth);

[[gnu::always_inline]] static inline const uint8_t *
krc_json_pass_value(const uint8_t *p, const uint8_t *last, int depth)
{
    if (*p == '"')
        return krc_json_pass_string(p, last);
    if (*p <= '9')
        return krc_json_pass_number(p);
    if (*p == '{' || *p == '[')
        return krc_json_pass_container(p, last, depth);
    if (last - p >= 4 && (memcmp(p, "null", 4) == 0 || memcmp(p, "true", 4) == 0))
        return p + 4;
    return last - p >= 5 && memcmp(p, "false", 5) == 0 ? p + 5 : NULL;
}

#endif
