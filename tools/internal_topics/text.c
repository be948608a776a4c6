/* Prints arbitrary bytes as text, as Java decodes them. */
#include "internal_topics/records.h"

/* Returns the length of the UTF-8 sequence at `p`.  For an invalid sequence, returns the length of
 * its valid prefix. */
static size_t utf8_length(const uint8_t *p, size_t left, bool *valid)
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
    *valid = lead < 0x80 || (more > 0 && n == more + 1);
    return n;
}

void krc_text_print(FILE *out, struct krc_bytes text)
{
    bool valid;
    for (size_t i = 0, n; i < text.len; i += n) {
        n = utf8_length(text.data + i, text.len - i, &valid);
        if (valid)
            fwrite(text.data + i, 1, n, out);
        else
            fputs("\xef\xbf\xbd", out);
    }
}
