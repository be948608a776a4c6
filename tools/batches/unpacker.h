/*
 * Opens batches like krc_records_open, and lets idle threads open the following ones in advance.
 *
 * This work is speculative: the following batches may be aborted or corrupt.  The caller checks
 * each batch as always before it asks for it.  A batch that failed in advance is opened again, so
 * results and errors are the same as with a single thread.
 */
#ifndef KRC_BATCHES_UNPACKER_H
#define KRC_BATCHES_UNPACKER_H

#include "kafka/records/records.h"
#include "batches/workers.h"

struct krc_unpacker;

/* Creates an unpacker.  `limit` bounds the decompressed size of one batch, and also the total of
 * all batches opened in advance.  NULL: out of memory. */
struct krc_unpacker *krc_unpacker_new(const struct krc_worker *self, size_t limit);
void krc_unpacker_free(struct krc_unpacker *unpacker);

/* Opens a batch.  It may exchange `scratch` for another buffer, and may keep a reference to the
 * batch's chunk after it returns. */
int krc_unpacker_open(struct krc_unpacker *unpacker, struct krc_records *records,
                      const struct krc_batch_view *batch, struct krc_buffer *scratch,
                      krc_error *error) KRC_MUST_USE;

/* Drops the batches that were opened in advance, and their chunk. */
void krc_unpacker_clear(struct krc_unpacker *unpacker);

#endif
