/*
 * A quick hash of strings, the same on every machine.  It has no secret, so its user must bound
 * what collisions cost.
 */
#ifndef KRC_BASE_HASH_H
#define KRC_BASE_HASH_H

#include "base/bytes.h"
#include "base/crc.h"

static inline uint64_t krc_hash_mix(uint64_t hash, uint64_t word)
{
    hash = (hash ^ word) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 32;
}

/* Hashes a short string as two words that may overlap; calling the CRC would take longer. */
static inline uint32_t krc_hash(struct krc_bytes bytes)
{
    const uint8_t *p = bytes.data;
    size_t len = bytes.len;
    uint64_t word = 0;
    if (len > 16)
        word = krc_crc32c(0, p, len);
    else if (len > 8)
        word = krc_hash_mix(0, krc_be64(p)) ^ krc_be64(p + len - 8);
    else if (len >= 4)
        word = (uint64_t)krc_be32(p) << 32 | krc_be32(p + len - 4);
    else if (len > 0)
        word = (uint32_t)(p[0] << 16 | p[len / 2] << 8 | p[len - 1]);
    return (uint32_t)krc_hash_mix(krc_hash_mix(0, word), len);
}

#endif
