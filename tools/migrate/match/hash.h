/*
 * The hash of records, for migrations and comparisons, is xxHash's XXH3.
 */
#ifndef KRC_MIGRATE_MATCH_HASH_H
#define KRC_MIGRATE_MATCH_HASH_H

#include <krc.h>

struct krc_content {
    uint64_t low, high;
};

/* These hash bytes to 128 bits and to 64 bits. */
struct krc_content krc_content_digest(struct krc_bytes bytes);
uint64_t krc_content_hash(struct krc_bytes bytes, uint64_t seed);

#endif
