/* Handles the encodings in which editors and shells save text files. */
#ifndef KRC_BASE_TEXT_H
#define KRC_BASE_TEXT_H

#include <stdbool.h>

#include "base/buffer.h"

/*
 * Removes a byte order mark, and converts UTF-16 (PowerShell's `>`, Notepad's "Unicode") to UTF-8.
 * Without a mark, UTF-16 is recognised by two ASCII characters at its beginning.  All other bytes
 * stay as they are.  No copy of the text is left in freed memory.  KRC_E_INVALID: broken UTF-16, or
 * UTF-32; the text is then unchanged.
 */
int krc_text_to_utf8(struct krc_buffer *text, krc_error *error) KRC_MUST_USE;

/* The length of the valid UTF-8 that the text begins with. */
size_t krc_text_valid_length(const uint8_t *text, size_t len);

static inline bool krc_is_utf8(const char *text)
{
    size_t len = strlen(text);
    return krc_text_valid_length((const uint8_t *)text, len) == len;
}

#endif
