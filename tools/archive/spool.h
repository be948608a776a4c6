/*
 * Queues of bytes that share a fixed amount of memory, and one scratch file for the rest.  The file
 * has no name, so it is gone after a crash; nothing in it is committed.
 */
#ifndef KRC_ARCHIVE_SPOOL_H
#define KRC_ARCHIVE_SPOOL_H

#include "base/buffer.h"

/* The memory budget and the temporary file that the byte queues of all threads share. */
struct krc_scratch;

/* Returns the scratch directory for an output that has no directory of its own: TMPDIR. */
const char *krc_scratch_directory(void);

/* Opens a file that vanishes when it is closed.  Returns its descriptor, or -1 and errno. */
int krc_open_nameless(const char *directory);

/*
 * Creates the shared scratch space.  Its file is created in `directory` when it is needed.  NULL:
 * out of memory.
 */
struct krc_scratch *krc_scratch_new(const char *directory, int64_t memory_bytes);
void krc_scratch_free(struct krc_scratch *scratch);

/* A spool is a queue of bytes.  Set its `scratch`, and zero the other fields.  A spool holds at
 * most one block of memory of its own. */
enum { KRC_SPOOL_BLOCK = 16 << 10 };
struct krc_spool {
    struct krc_scratch *scratch;
    uint32_t first, last, blocks;
    uint32_t unused;        /* bytes of the last block, if the spool is sealed */
    struct krc_buffer tail; /* the bytes after the last full block */
};

static inline int64_t krc_spool_length(const struct krc_spool *spool)
{
    return (int64_t)spool->blocks * KRC_SPOOL_BLOCK - spool->unused + (int64_t)spool->tail.len;
}

int krc_spool_append(struct krc_spool *spool, const void *data, size_t len,
                     krc_error *error) KRC_MUST_USE;

/* Gives up the spool's own memory.  Afterwards, only krc_spool_read and krc_spool_clear are allowed. */
int krc_spool_seal(struct krc_spool *spool, krc_error *error) KRC_MUST_USE;

/* Moves the oldest bytes, at most a block, to the end of `to`.  1: done; 0: the spool is empty. */
int krc_spool_take(struct krc_spool *spool, struct krc_buffer *to, krc_error *error) KRC_MUST_USE;

/* Copies bytes from position `at` on, and keeps them; returns how many.  The cursor starts zeroed,
 * and makes reading in order fast.  The spool must not change meanwhile. */
struct krc_spool_cursor {
    uint32_t index, block;
};
int krc_spool_read(const struct krc_spool *spool, struct krc_spool_cursor *cursor, int64_t at,
                   uint8_t *to, size_t len, krc_error *error) KRC_MUST_USE;

/* Drops the bytes; the spool can be used again. */
void krc_spool_clear(struct krc_spool *spool);

#endif
