/*
 * Compresses pieces of a stream into frames (zstd) or members (gzip), and returns them in order.
 * Each frame depends on its piece alone, so any thread may compress it, and the bytes are the same.
 */
#ifndef KRC_BATCHES_COMPRESS_H
#define KRC_BATCHES_COMPRESS_H

#include "batches/workers.h"

struct krc_compression {
    int codec; /* KRC_GZIP, KRC_ZSTD; KRC_NONE: the compressor is not used */
    int level; /* the compression level, at least 1 */
    struct krc_worker worker;
};

/* To initialize a compressor, set `how` and zero the other fields. */
struct krc_compressor {
    struct krc_compression how;
    bool is_dense; /* the next piece is compressed already, so no time is spent on it; zstd only */
    /* The queue of submitted pieces whose results were not taken yet. */
    struct krc_piece *first, *last;
    size_t count;
    struct krc_piece *taken; /* the piece that was taken last; its memory is reused */
};

/* Submits the bytes in `plain` as one piece, and leaves `plain` empty. */
int krc_compressor_put(struct krc_compressor *compressor, struct krc_buffer *plain,
                       krc_error *error) KRC_MUST_USE;

/* Takes the next frame, which is valid until the next call, and returns 1.  Returns 0 if no piece
 * is queued, or if `drain` is false and the queued pieces are all needed to keep the worker threads
 * busy. */
int krc_compressor_take(struct krc_compressor *compressor, bool drain, struct krc_bytes *frame,
                        krc_error *error) KRC_MUST_USE;

/* Returns the uncompressed size of the frame that was taken last. */
size_t krc_compressor_taken_size(const struct krc_compressor *compressor);

/* Drops all pieces and frees the memory; the compressor can be used again. */
void krc_compressor_clear(struct krc_compressor *compressor);

#endif
