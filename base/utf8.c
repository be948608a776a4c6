/* Encodes UTF-8, and parses the \u escapes of JSON and Java. */
#include "base/utf8.h"

enum { ESCAPE_LEN = 6 };

size_t krc_utf8_encode(char *out, uint32_t character)
{
    static const uint8_t first[] = {0, 0xc0, 0xe0, 0xf0};
    size_t more = character < 0x80 ? 0 : character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
    for (size_t i = more; i > 0; i--, character >>= 6)
        out[i] = (char)(0x80 | (character & 0x3f));
    out[0] = (char)(first[more] | character);
    return more + 1;
}

/* Returns the code unit of a \u escape, or -1 if the text does not begin with such an escape. */
static inline long unit_at(const char *text, size_t len)
{
    /* Each digit's value plus 1.  A table avoids branches that cannot be predicted. */
    /* clang-format off */
    static const uint8_t digits[256] = {['0'] = 1, 2, 3, 4, 5, 6, 7, 8, 9, 10,
                                        ['A'] = 11, 12, 13, 14, 15, 16,
                                        ['a'] = 11, 12, 13, 14, 15, 16};
    /* clang-format on */
    const uint8_t *at = (const uint8_t *)text;
    if (len < ESCAPE_LEN || at[0] != '\\' || at[1] != 'u')
        return -1;
    int a = digits[at[2]] - 1, b = digits[at[3]] - 1, c = digits[at[4]] - 1, d = digits[at[5]] - 1;
    return (a | b | c | d) < 0 ? -1 : a << 12 | b << 8 | c << 4 | d;
}

size_t krc_utf16_unescape(const char *text, size_t len, uint32_t *character)
{
    long unit = unit_at(text, len);
    long low = unit >= 0xd800 && unit < 0xdc00 ? unit_at(text + ESCAPE_LEN, len - ESCAPE_LEN) : -1;
    *character = (uint32_t)unit;
    if (low < 0xdc00 || low > 0xdfff)
        return unit < 0 ? 0 : ESCAPE_LEN;
    *character = (uint32_t)(0x10000 + ((unit - 0xd800) << 10) + (low - 0xdc00));
    return 2 * ESCAPE_LEN;
}
