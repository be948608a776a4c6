/*
 * Builds a text from pieces.  The buffer always has a NUL after its length.
 */
#include "base/strbuf.h"

#include <stdarg.h>
#include <stdio.h>

/* Extends the text by `len` bytes, and returns where to write them; NULL: out of memory. */
static char *extend(struct krc_strbuf *b, size_t len)
{
    struct krc_buffer *now = &b->buffer, larger = {0};
    if (!b->has_failed && now->len + len >= now->capacity) {
        b->has_failed = krc_buffer_reserve(&larger, 2 * now->len + len + 1, NULL) < 0 ||
                        krc_buffer_append(&larger, now->data, now->len, NULL) < 0;
        krc_buffer_wipe(now);
        *now = larger;
    }
    if (b->has_failed)
        return NULL;
    now->len += len;
    now->data[now->len] = '\0';
    return (char *)now->data + now->len - len;
}

void krc_build(struct krc_strbuf *b, const char *format, ...)
{
    va_list args, again;
    va_start(args, format);
    va_copy(again, args);
    struct krc_buffer *now = &b->buffer;
    size_t room = b->has_failed ? 0 : now->capacity - now->len;
    char none, *end = room > 0 ? (char *)now->data + now->len : &none;
    int len = vsnprintf(end, room > 0 ? room : 1, format, args);
    if (len < 0) {
        b->has_failed = true;
        *end = '\0';
    }
    char *to = extend(b, (size_t)len);
    if (to != NULL && (size_t)len >= room)
        vsnprintf(to, (size_t)len + 1, format, again);
    va_end(again);
    va_end(args);
}

void krc_build_bytes(struct krc_strbuf *b, const void *data, size_t len)
{
    char *to = extend(b, len);
    if (to != NULL && len > 0)
        memcpy(to, data, len);
}

void krc_build_url(struct krc_strbuf *b, const char *text, const char *kept)
{
    static const char plain[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
    for (; *text != '\0'; text++)
        if (strchr(plain, *text) != NULL || strchr(kept, *text) != NULL)
            krc_build_bytes(b, text, 1);
        else
            krc_build(b, "%%%02X", (uint8_t)*text);
}

void krc_build_json(struct krc_strbuf *b, const char *text)
{
    krc_build(b, "\"");
    for (; *text != '\0'; text++)
        if ((uint8_t)*text < ' ')
            krc_build(b, "\\u%04x", (uint8_t)*text);
        else if (*text == '"' || *text == '\\')
            krc_build(b, "\\%c", *text);
        else
            krc_build_bytes(b, text, 1);
    krc_build(b, "\"");
}

void krc_build_comma(struct krc_strbuf *b)
{
    if (b->buffer.len > 0 && strchr("[{", b->buffer.data[b->buffer.len - 1]) == NULL)
        krc_build(b, ",");
}

int krc_strbuf_check(const struct krc_strbuf *b, krc_error *error)
{
    return b->has_failed ? krc_fail(error, KRC_E_NOMEM, "out of memory while building a string")
                         : KRC_OK;
}

void krc_strbuf_free(struct krc_strbuf *b)
{
    krc_buffer_wipe(&b->buffer);
    *b = (struct krc_strbuf){0};
}
