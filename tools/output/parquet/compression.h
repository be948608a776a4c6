/*
 * Compresses the bodies of pages.
 */
#ifndef KRC_OUTPUT_PARQUET_COMPRESSION_H
#define KRC_OUTPUT_PARQUET_COMPRESSION_H

#include "batches/compress.h"

/*
 * zstd's level 1 is faster with a hash table that fits the processor's first cache.  Event data
 * compresses as well with the small table, but prose does not.  So a column's first large page is
 * compressed both ways.
 */
enum krc_pq_table { KRC_PQ_TABLE_UNTRIED, KRC_PQ_TABLE_SMALL, KRC_PQ_TABLE_USUAL };

/* Starts zeroed, except for `how`. */
struct krc_pq_compressor {
    struct krc_compression how;
    void *small_table;
    struct krc_buffer out;
};

/* Compresses `*body`, and points it to the result, which is valid until the next call. */
int krc_pq_compress(struct krc_pq_compressor *c, enum krc_pq_table *table, struct krc_bytes *body,
                    krc_error *error) KRC_MUST_USE;
void krc_pq_compressor_free(struct krc_pq_compressor *c);

#endif
