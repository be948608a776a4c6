/*
 * Builds a text from pieces.  A failure to allocate is remembered, so that it is checked only once.
 * The text may have secrets: no copy of it stays in freed memory.
 */
#ifndef KRC_BASE_STRBUF_H
#define KRC_BASE_STRBUF_H

#include "base/buffer.h"

/* A zeroed struct is an empty text. */
struct krc_strbuf {
    struct krc_buffer buffer;
    bool has_failed;
};

void krc_build(struct krc_strbuf *b, const char *format, ...) KRC_PRINTF(2, 3);
void krc_build_bytes(struct krc_strbuf *b, const void *data, size_t len);

/* Appends a text, percent-encoding all but letters, digits, "-._~" and the characters in `kept`. */
void krc_build_url(struct krc_strbuf *b, const char *text, const char *kept);

/* Appends a JSON string, from which krc_json_parse gets the same bytes, UTF-8 or not. */
void krc_build_json(struct krc_strbuf *b, const char *text);

/* Adds a comma, unless a JSON array or object has just begun. */
void krc_build_comma(struct krc_strbuf *b);

int krc_strbuf_check(const struct krc_strbuf *b, krc_error *error) KRC_MUST_USE;
void krc_strbuf_free(struct krc_strbuf *b); /* the struct can be used again afterwards */

static inline const char *krc_built(const struct krc_strbuf *b)
{
    return b->buffer.data != NULL ? (const char *)b->buffer.data : "";
}

static inline struct krc_bytes krc_built_bytes(const struct krc_strbuf *b)
{
    return (struct krc_bytes){(const uint8_t *)krc_built(b), b->buffer.len};
}

#endif
