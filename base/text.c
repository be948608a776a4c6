/* Converts a text that has a byte order mark to UTF-8, and validates UTF-8. */
#include "base/text.h"

#include <errno.h>
#include <iconv.h>

#include "base/utf8.h"

/* glibc loads a library for UTF-16, which the static command must not do.  UCS-2 is built in, and
 * only lacks the characters above U+FFFF. */
#ifdef KRC_STATIC
#define UTF_16 "UCS-2"
#else
#define UTF_16 "UTF-16"
#endif

static const struct mark {
    char bytes[5];
    uint8_t len;
    char encoding[9];
} marks[] = {{"\xff\xfe\0\0", 4, "UCS-4LE"}, /* before the mark that it begins with */
             {"\0\0\xfe\xff", 4, "UCS-4BE"},
             {"\xff\xfe", 2, UTF_16 "LE"},
             {"\xfe\xff", 2, UTF_16 "BE"}};

/* The number of the line in which the first `len` bytes end. */
static size_t line_at(const uint8_t *text, size_t len)
{
    size_t line = 1;
    for (size_t i = 0; i < len; i++)
        line += text[i] == '\r' || (text[i] == '\n' && (i == 0 || text[i - 1] != '\r'));
    return line;
}

static int convert(const struct krc_buffer *text, const struct mark *mark, struct krc_buffer *out,
                   krc_error *error)
{
    size_t left = text->len - mark->len, room = left / 2 * 3 + 1;
    KRC_TRY(krc_buffer_reserve(out, room, error));
    iconv_t converter = iconv_open("UTF-8", mark->encoding);
    if ((intptr_t)converter == -1)
        return errno == ENOMEM ? krc_fail_nomem(error, room)
                               : krc_fail(error, KRC_E_INVALID,
                                          "this system cannot convert %s: save the file as UTF-8",
                                          mark->encoding);
    char *from = (char *)text->data + mark->len, *to = (char *)out->data;
    iconv(converter, &from, &left, &to, &room);
    iconv_close(converter);
    out->len = (size_t)(to - (char *)out->data);
    if (left == 0)
        return KRC_OK;
    return krc_fail(
        error, KRC_E_INVALID,
        "line %zu is not valid %s, which the byte order mark announces: save the file as UTF-8",
        line_at(out->data, out->len), mark->encoding);
}

int krc_text_to_utf8(struct krc_buffer *text, krc_error *error)
{
    size_t len = krc_utf8_mark((const char *)text->data, text->len);
    if (len > 0) {
        text->len -= len;
        memmove(text->data, text->data + len, text->len);
        memset(text->data + text->len, 0, len);
        return KRC_OK;
    }
    for (const struct mark *m = marks; m < marks + sizeof marks / sizeof *marks; m++) {
        if (text->len < m->len || memcmp(text->data, m->bytes, m->len) != 0)
            continue;
        struct krc_buffer other = {0};
        int rc = convert(text, m, &other, error);
        if (rc >= 0)
            krc_buffer_swap(text, &other);
        krc_buffer_wipe(&other);
        return rc;
    }
    return KRC_OK;
}

int krc_text_refuse_nul(const struct krc_buffer *text, krc_error *error)
{
    const uint8_t *nul = text->len > 0 ? memchr(text->data, '\0', text->len) : NULL;
    if (nul == NULL)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "line %zu contains a NUL byte, as binary data does, and UTF-16 without a byte "
                    "order mark: save the file as UTF-8",
                    line_at(text->data, (size_t)(nul - text->data)));
}

size_t krc_text_valid_length(const uint8_t *text, size_t len)
{
    size_t at = 0;
    for (size_t n = 1; at < len && n > 0; at += n)
        n = text[at] < 0x80 ? 1 : krc_utf8_sequence(text + at, len - at);
    return at;
}
