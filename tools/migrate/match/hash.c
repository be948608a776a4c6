/*
 * Implements the hash functions for records.
 *
 * xxHash is compiled in from its header, so that no program has to link it.
 */
#include "migrate/match/hash.h"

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
