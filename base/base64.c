/*
 * Encodes and decodes base64.
 */
#include "base/base64.h"

static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

uint8_t *krc_base64_encode(uint8_t *out, struct krc_bytes in)
{
    for (size_t i = 0; i < in.len; i += 3) {
        size_t n = in.len - i < 3 ? in.len - i : 3;
        uint32_t v = (uint32_t)in.data[i] << 16;
        if (n > 1)
            v |= (uint32_t)in.data[i + 1] << 8;
        if (n > 2)
            v |= in.data[i + 2];
        *out++ = (uint8_t)letters[v >> 18];
        *out++ = (uint8_t)letters[v >> 12 & 63];
        *out++ = n > 1 ? (uint8_t)letters[v >> 6 & 63] : '=';
        *out++ = n > 2 ? (uint8_t)letters[v & 63] : '=';
    }
    return out;
}

/* Returns -1 for a byte that is no letter.  The alphabets differ in their last two letters. */
static inline int value_of(uint8_t letter, const char last[2])
{
    int value = -1; /* selections instead of branches, because the letters are as good as random */
    value = (uint8_t)(letter - 'A') < 26 ? letter - 'A' : value;
    value = (uint8_t)(letter - 'a') < 26 ? letter - 'a' + 26 : value;
    value = (uint8_t)(letter - '0') < 10 ? letter - '0' + 52 : value;
    value = letter == (uint8_t)last[0] ? 62 : value;
    return letter == (uint8_t)last[1] ? 63 : value;
}

/* Decodes letters without padding.  Returns the bits that are left over, or -1 if a letter is invalid. */
static int decode(uint8_t *out, size_t *len, struct krc_bytes in, const char last[2])
{
    uint32_t bits = 0;
    size_t done = 0;
    *len = 0;
    for (size_t i = 0; i < in.len; i++) {
        int value = value_of(in.data[i], last);
        if (value < 0)
            return -1;
        bits = bits << 6 | (uint32_t)value;
        if (i % 4 != 0)
            out[done++] = (uint8_t)(bits >> (6 - 2 * (i % 4)));
    }
    *len = done;
    return (int)(bits & ((1u << in.len % 4 * 6 % 8) - 1));
}

bool krc_base64_decode(uint8_t *out, size_t *len, struct krc_bytes in)
{
    size_t pads = 0;
    *len = 0;
    while (pads < 2 && pads < in.len && in.data[in.len - 1 - pads] == '=')
        pads++;
    return in.len % 4 == 0 &&
           decode(out, len, (struct krc_bytes){in.data, in.len - pads}, "+/") == 0;
}

bool krc_base64url_decode(uint8_t *out, size_t *len, struct krc_bytes in)
{
    return decode(out, len, in, "-_") >= 0;
}
