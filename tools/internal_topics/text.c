/* Prints arbitrary bytes as text, as Java decodes them. */
#include "internal_topics/records.h"

#include "base/utf8.h"
#include "util/utf8_check.h"

#define REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */

/* Returns how many bytes of an invalid sequence become one U+FFFD: those that a valid sequence could
 * begin with, but at least one. */
static size_t invalid_length(const uint8_t *p, size_t left)
{
    uint8_t lead = *p, low = 0x80, high = 0xbf;
    size_t more = lead < 0xc2 || lead > 0xf4 ? 0 : lead < 0xe0 ? 1 : lead < 0xf0 ? 2 : 3;
    if (lead == 0xe0)
        low = 0xa0; /* lower values have a shorter form */
    else if (lead == 0xed)
        high = 0x9f; /* no surrogates */
    else if (lead == 0xf0)
        low = 0x90;
    else if (lead == 0xf4)
        high = 0x8f; /* the last character is U+10FFFF */
    size_t n = 1;
    for (; n <= more && n < left && p[n] >= low && p[n] <= high; n++) {
        low = 0x80;
        high = 0xbf;
    }
    return n;
}

/* Converts the first character of a text that is not empty, and writes up to four bytes. */
static inline uint8_t *put_character(uint8_t *out, const uint8_t **from, const uint8_t *end)
{
    const uint8_t *p = *from;
    memcpy(out, REPLACEMENT, sizeof REPLACEMENT);
    if (*p < 0xc2) { /* most bytes of binary data; a further branch would be mispredicted */
        unsigned is_invalid = *p >> 7;
        *out ^= (uint8_t)((*out ^ *p) & (is_invalid - 1));
        ++*from;
        return out + 1 + 2 * is_invalid;
    }
    size_t left = (size_t)(end - p), len = krc_utf8_sequence(p, left);
    if (len == 0) {
        *from += invalid_length(p, left);
        return out + strlen(REPLACEMENT);
    }
    *from += len;
    return (uint8_t *)memcpy(out, p, len) + len;
}

/* Binary data has only short runs of valid text, which are not worth an fwrite each. */
void krc_text_print(FILE *out, struct krc_bytes text)
{
    if (text.len == 0)
        return;
    const uint8_t *p = text.data + krc_utf8_prefix(text), *end = text.data + text.len;
    fwrite(text.data, 1, (size_t)(p - text.data), out);
    while (p < end) {
        uint8_t piece[1024], *at = piece;
        while (p < end && at <= piece + sizeof piece - sizeof REPLACEMENT)
            at = put_character(at, &p, end);
        fwrite(piece, 1, (size_t)(at - piece), out);
    }
}
