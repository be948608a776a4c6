/*
 * Checks whether the bytes of records are UTF-8.  It is faster than the loop in base/, and larger.
 */
#ifndef KRC_UTIL_UTF8_CHECK_H
#define KRC_UTIL_UTF8_CHECK_H

#include "base/bytes.h"

/* The length of the longest beginning of a text that is valid UTF-8. */
size_t krc_utf8_prefix(struct krc_bytes text);

/*
 * Whether the text is valid UTF-8.  Most strings are short and ASCII: two words that may overlap
 * show that without a loop.
 */
static inline bool krc_is_utf8_text(struct krc_bytes text)
{
    const uint8_t *p = text.data;
    uint64_t bits = UINT64_MAX;
    if (text.len >= 8 && text.len <= 16)
        bits = krc_be64(p) | krc_be64(p + text.len - 8);
    else if (text.len >= 4 && text.len < 8)
        bits = krc_be32(p) | krc_be32(p + text.len - 4);
    return (bits & UINT64_C(0x8080808080808080)) == 0 || krc_utf8_prefix(text) == text.len;
}

#endif
