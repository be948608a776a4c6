/*
 * Reference-counted memory that holds batches.
 */
#ifndef KRC_BASE_CHUNK_H
#define KRC_BASE_CHUNK_H

#include "base/error.h"

struct krc_chunk {
    uint8_t *data;
    size_t len;
    size_t capacity;
    unsigned holders;
    void (*gone)(struct krc_chunk *chunk); /* called when the last reference is dropped */
};

/* Allocates a chunk with a reference count of 1.  Returns NULL if out of memory. */
struct krc_chunk *krc_chunk_new(size_t capacity, krc_error *error);

static inline void krc_chunk_hold(struct krc_chunk *chunk)
{
    chunk->holders++;
}

/* Drops one reference to the chunk, which may be NULL. */
static inline void krc_chunk_drop(struct krc_chunk *chunk)
{
    if (chunk != NULL && --chunk->holders == 0)
        chunk->gone(chunk);
}

#endif
