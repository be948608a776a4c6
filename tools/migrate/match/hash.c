/*
 * Implements the hash functions for records.
 *
 * xxHash is compiled in from its header, so that no program has to link it.
 */
#include "migrate/match/hash.h"

static inline uint64_t rotate(uint64_t x, int bits)
{
    return x << bits | x >> (64 - bits);
}

static inline void sip_round(uint64_t v[4])
{
    v[0] += v[1];
    v[1] = rotate(v[1], 13) ^ v[0];
    v[0] = rotate(v[0], 32);
    v[2] += v[3];
    v[3] = rotate(v[3], 16) ^ v[2];
    v[0] += v[3];
    v[3] = rotate(v[3], 21) ^ v[0];
    v[2] += v[1];
    v[1] = rotate(v[1], 17) ^ v[2];
    v[2] = rotate(v[2], 32);
}

static inline void absorb(uint64_t v[4], const uint8_t *b)
{
    uint64_t word = (uint64_t)b[0] | (uint64_t)b[1] << 8 | (uint64_t)b[2] << 16 |
                    (uint64_t)b[3] << 24 | (uint64_t)b[4] << 32 | (uint64_t)b[5] << 40 |
                    (uint64_t)b[6] << 48 | (uint64_t)b[7] << 56;
    v[3] ^= word;
    sip_round(v);
    v[0] ^= word;
}

static inline uint64_t squeeze(uint64_t v[4])
{
    for (int i = 0; i < 3; i++)
        sip_round(v);
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

struct krc_content krc_siphash(struct krc_bytes bytes, uint64_t seed)
{
    uint64_t v[4] = {0x736f6d6570736575 ^ seed, 0x646f72616e646f6d ^ 0xee,
                     0x6c7967656e657261 ^ seed, 0x7465646279746573};
    uint8_t last[8] = {[7] = (uint8_t)bytes.len};
    size_t whole = bytes.len - bytes.len % 8;
    for (size_t at = 0; at < whole; at += 8)
        absorb(v, bytes.data + at);
    for (size_t at = whole; at < bytes.len; at++)
        last[at - whole] = bytes.data[at];
    absorb(v, last);
    v[2] ^= 0xee;
    uint64_t low = squeeze(v);
    v[1] ^= 0xdd;
    return (struct krc_content){low, squeeze(v)};
}

#ifdef KRC_WITH_XXHASH

#define XXH_INLINE_ALL
#include <xxhash.h>

struct krc_content krc_content_digest(struct krc_bytes bytes)
{
    XXH128_hash_t hash = XXH3_128bits(bytes.data, bytes.len);
    return (struct krc_content){hash.low64, hash.high64};
}

uint64_t krc_content_hash(struct krc_bytes bytes, uint64_t seed)
{
    return XXH3_64bits_withSeed(bytes.data, bytes.len, seed);
}

#else

struct krc_content krc_content_digest(struct krc_bytes bytes)
{
    return krc_siphash(bytes, 0);
}

uint64_t krc_content_hash(struct krc_bytes bytes, uint64_t seed)
{
    return krc_siphash(bytes, seed).low;
}

#endif
