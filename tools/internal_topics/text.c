/* Prints arbitrary bytes as text, as Java decodes them. */
#include "internal_topics/records.h"

#include "util/utf8_check.h"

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

void krc_text_print(FILE *out, struct krc_bytes text)
{
    while (text.len > 0) {
        size_t len = krc_utf8_prefix(text);
        fwrite(text.data, 1, len, out);
        if (len < text.len) {
            fputs("\xef\xbf\xbd", out);
            len += invalid_length(text.data + len, text.len - len);
        }
        text = (struct krc_bytes){text.data + len, text.len - len};
    }
}
