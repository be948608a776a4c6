/*
 * A keyed hash that takes one wide multiplication for 16 bytes.  The SipHash of a migration costs
 * more than reading a record does, and a comparison digests whole topics.
 */
#include "admin/compare/digest.h"

#include <string.h>

#include "admin/migrate/content.h"

#define GOLDEN_RATIO UINT64_C(0x9e3779b97f4a7c15)

/* Both halves of the product. */
static inline uint64_t fold(uint64_t a, uint64_t b)
{
#ifdef __SIZEOF_INT128__
    __extension__ unsigned __int128 product = (unsigned __int128)a * b;
    return (uint64_t)product ^ (uint64_t)(product >> 64);
#else
    uint64_t high = (a >> 32) * (b >> 32) + ((a >> 32) * (uint32_t)b >> 32) +
                    ((b >> 32) * (uint32_t)a >> 32); /* without the carry */
    return (a * b) ^ high;
#endif
}

static inline uint64_t word_at(const uint8_t *at, size_t size)
{
    uint64_t word = 0;
    memcpy(&word, at, size);
    return word;
}

/* The last two words may overlap earlier bytes; the length tells such texts apart. */
static inline uint64_t hash_bytes(uint64_t state, uint64_t secret, struct krc_bytes bytes)
{
    if (bytes.data == NULL)
        return fold(state, secret);
    const uint8_t *at = bytes.data, *end = at + bytes.len;
    uint64_t a = 0, b = 0;
    for (; end - at > 16; at += 16)
        state = fold(word_at(at, 8) ^ secret, word_at(at + 8, 8) ^ state);
    if (bytes.len >= 8) {
        a = word_at(bytes.len >= 16 ? end - 16 : at, 8);
        b = word_at(end - 8, 8);
    } else if (bytes.len >= 4) {
        a = word_at(at, 4);
        b = word_at(end - 4, 4);
    } else if (bytes.len > 0) {
        a = (uint64_t)at[0] << 16 | (uint64_t)at[bytes.len / 2] << 8 | end[-1];
    }
    return fold(fold(a ^ secret, b ^ state), secret + bytes.len);
}

static uint64_t hash_headers(const struct krc_digester *d, struct krc_bytes rest)
{
    struct krc_header header;
    uint64_t state = d->secret[0];
    while (krc_content_next_header(&d->options, &rest, &header))
        state = hash_bytes(hash_bytes(state, d->secret[1], header.key), d->secret[1], header.value);
    return state ^ d->secret[0];
}

void krc_digest_fields(const struct krc_digester *d, const struct krc_record *record,
                       struct krc_record_digest *digest)
{
    digest->key = hash_bytes(d->secret[0], d->secret[1], record->key);
    digest->value = hash_bytes(d->secret[0], d->secret[1], record->value);
    digest->time = d->options.timeless ? 0 : (uint64_t)record->timestamp_ms;
    digest->offset = record->offset;
    digest->headers = record->header_count == 0 ? 0 : hash_headers(d, record->headers);
}

uint64_t krc_digest_identity(const struct krc_record_digest *digest, unsigned fields)
{
    const uint64_t parts[] = {digest->key, digest->value, digest->headers, digest->time};
    uint64_t identity = 0;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (fields >> i & 1)
            identity = fold(identity ^ parts[i], GOLDEN_RATIO);
    return identity + (identity == 0);
}
