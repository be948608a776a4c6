/* Removes byte order marks, converts UTF-16 to UTF-8, and validates UTF-8. */
#include "base/text.h"

#include <stdbool.h>

#include "base/utf8.h"

enum { MARK = 0xfeff };

/* Reads a UTF-16 code unit.  `high` is 0 if its high byte comes first, otherwise 1. */
static uint32_t unit_at(const uint8_t *p, int high)
{
    return (uint32_t)p[high] << 8 | p[1 - high];
}

static bool is_ascii(uint32_t unit)
{
    return unit > 0 && unit < 0x80;
}

static bool is_utf16(const struct krc_buffer *text, int high)
{
    uint32_t first = text->len >= 2 ? unit_at(text->data, high) : 0;
    return first == MARK ||
           (text->len >= 4 && is_ascii(first) && is_ascii(unit_at(text->data + 2, high)));
}

static int from_utf16(const struct krc_buffer *text, int high, struct krc_buffer *out,
                      krc_error *error)
{
    size_t at = unit_at(text->data, high) == MARK ? 2 : 0;
    KRC_TRY(krc_buffer_reserve(out, text->len / 2 * 3 + 1, error));
    for (; at + 2 <= text->len; at += 2) {
        uint32_t c = unit_at(text->data + at, high);
        uint32_t low = at + 4 <= text->len ? unit_at(text->data + at + 2, high) : 0;
        if ((c & 0xfc00) == 0xd800 && (low & 0xfc00) == 0xdc00) {
            c = 0x10000 + ((c & 0x3ff) << 10) + (low & 0x3ff);
            at += 2;
        } else if (c == 0 || (c & 0xf800) == 0xd800) {
            break;
        }
        out->len += krc_utf8_encode((char *)out->data + out->len, c);
    }
    if (at == text->len)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "the text begins as UTF-16, but byte %zu is not valid UTF-16: save it as UTF-8",
                    at + 1);
}

int krc_text_to_utf8(struct krc_buffer *text, krc_error *error)
{
    size_t mark = krc_utf8_mark((const char *)text->data, text->len);
    if (mark > 0) {
        text->len -= mark;
        memmove(text->data, text->data + mark, text->len);
        memset(text->data + text->len, 0, mark);
        return KRC_OK;
    }
    int high = is_utf16(text, 1);
    if (high == 0 && !is_utf16(text, 0))
        return KRC_OK;
    struct krc_buffer other = {0};
    int rc = from_utf16(text, high, &other, error);
    if (rc >= 0)
        krc_buffer_swap(text, &other);
    krc_buffer_wipe(&other);
    return rc;
}

size_t krc_text_valid_length(const uint8_t *text, size_t len)
{
    size_t at = 0;
    for (size_t n = 1; at < len && n > 0; at += n)
        n = text[at] < 0x80 ? 1 : krc_utf8_sequence(text + at, len - at);
    return at;
}
