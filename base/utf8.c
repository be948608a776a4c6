/* Encodes UTF-8, and parses the \u escapes of JSON and Java. */
#include "base/utf8.h"

#include <stdlib.h>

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
static long unit_at(const char *text, size_t len)
{
    char hex[5] = "";
    if (len < ESCAPE_LEN || text[0] != '\\' || text[1] != 'u')
        return -1;
    memcpy(hex, text + 2, 4);
    return strspn(hex, "0123456789abcdefABCDEF") == 4 ? strtol(hex, NULL, 16) : -1;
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
