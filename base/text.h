/* A text file is UTF-8, unless a byte order mark says otherwise. */
#ifndef KRC_BASE_TEXT_H
#define KRC_BASE_TEXT_H

#include <stdbool.h>

#include "base/buffer.h"

/* What a parser says of other bytes, which only it can tell from those in a comment. */
#define KRC_NOT_UTF8 "is not UTF-8, but in an encoding such as Windows-1252: save the file as UTF-8"

/*
 * Removes a byte order mark, and converts the UTF-16 (PowerShell's `>`, Notepad's "Unicode") or
 * UTF-32 that it announces to UTF-8.  A text without a mark stays as it is.  krc wipes its own
 * copies of the text.  KRC_E_INVALID: the text does not fit its mark, and is unchanged.
 */
int krc_text_to_utf8(struct krc_buffer *text, krc_error *error) KRC_MUST_USE;

/* KRC_E_INVALID: the text has a NUL byte; the message names its line. */
int krc_text_refuse_nul(const struct krc_buffer *text, krc_error *error) KRC_MUST_USE;

/* The length of the valid UTF-8 that the text begins with. */
size_t krc_text_valid_length(const uint8_t *text, size_t len);

static inline bool krc_is_utf8(const char *text)
{
    size_t len = strlen(text);
    return krc_text_valid_length((const uint8_t *)text, len) == len;
}

#endif
