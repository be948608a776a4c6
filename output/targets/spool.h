/*
 * Queues of bytes that share a fixed amount of memory, and one scratch file for the rest.  The file
 * has no name, so it is gone after a crash; nothing in it is committed.
 */
#ifndef KRC_OUTPUT_TARGETS_SPOOL_H
#define KRC_OUTPUT_TARGETS_SPOOL_H

#include "base/buffer.h"

/* What the spools of all threads share. */
struct krc_scratch;

/* The file is created in `directory` when it is needed.  NULL: out of memory. */
struct krc_scratch *krc_scratch_new(const char *directory, int64_t memory_bytes);
void krc_scratch_free(struct krc_scratch *scratch);

/* Begins all zero, but for `scratch`.  It holds at most one block of memory of its own. */
enum { KRC_SPOOL_BLOCK = 16 << 10 };
struct krc_spool {
    struct krc_scratch *scratch;
    uint32_t first, last, blocks;
    struct krc_buffer tail; /* what follows those full blocks */
};

static inline int64_t krc_spool_length(const struct krc_spool *spool)
{
    return (int64_t)spool->blocks * KRC_SPOOL_BLOCK + (int64_t)spool->tail.len;
}

int krc_spool_append(struct krc_spool *spool, const void *data, size_t len,
                     krc_error *error) KRC_MUST_USE;

/* Moves the oldest bytes, at most a block, to the end of `to`.  1: done; 0: the spool is empty. */
int krc_spool_take(struct krc_spool *spool, struct krc_buffer *to, krc_error *error) KRC_MUST_USE;

/* Drops the bytes; the spool can be used again. */
void krc_spool_clear(struct krc_spool *spool);

#endif
