/*
 * Converts topic ids to text and back.
 */
#include "base/uuid.h"

#include "base/base64.h"

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

bool krc_uuid_parse(const char letters[KRC_UUID_LETTERS], struct krc_uuid *id)
{
    size_t len;
    return krc_base64url_decode(id->bytes, &len,
                                (struct krc_bytes){(const uint8_t *)letters, KRC_UUID_LETTERS});
}

void krc_uuid_format(const struct krc_uuid *id, char text[KRC_UUID_LETTERS + 1])
{
    for (int i = 0; i < KRC_UUID_LETTERS; i++) {
        int byte = i * 6 / 8, shift = 10 - i * 6 % 8; /* position of the six bits in two bytes */
        unsigned next = byte + 1 < (int)sizeof id->bytes ? id->bytes[byte + 1] : 0;
        text[i] = digits[((unsigned)id->bytes[byte] << 8 | next) >> shift & 0x3f];
    }
    text[KRC_UUID_LETTERS] = '\0';
}
