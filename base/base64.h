/*
 * Base64 (RFC 4648, section 4), with padding.
 */
#ifndef KRC_BASE_BASE64_H
#define KRC_BASE_BASE64_H

#include <krc.h>

/* The length of the text for `len` bytes. */
static inline size_t krc_base64_size(size_t len)
{
    return (len + 2) / 3 * 4;
}

/* Writes krc_base64_size(in.len) characters and returns a pointer to their end. */
uint8_t *krc_base64_encode(uint8_t *out, struct krc_bytes in);

/* Decodes base64, and writes up to in.len / 4 * 3 bytes.  Returns false for any text that the
 * encoder would not produce: spaces, missing padding, or unused bits that are not zero. */
bool krc_base64_decode(uint8_t *out, size_t *len, struct krc_bytes in);

/* Decodes base64url (section 5) without padding, and writes up to in.len * 3 / 4 bytes.  Like Java,
 * it ignores unused bits. */
bool krc_base64url_decode(uint8_t *out, size_t *len, struct krc_bytes in);

#endif
