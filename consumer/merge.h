/*
 * Implements batch.merge.records: a poll appends the partition's next stored batches to the batch
 * that it has just read.
 *
 * The records are copied into one buffer, so a merged batch looks like any other to its readers,
 * and holds neither fetch responses nor decompression buffers.  Each stored batch still passes the
 * filter and the position's state machine alone, and has its own delivery in offsets/work.h.
 */
#ifndef KRC_CONSUMER_MERGE_H
#define KRC_CONSUMER_MERGE_H

#include "consumer/handle.h"

/* A merged batch takes at most this much memory, including what krc keeps for each record. */
enum { KRC_MERGED_BYTES_MAX = 1 << 20 };

/*
 * Appends stored batches until the batch is complete, or until anything else than records comes
 * next.  It cannot fail: the next poll reads whatever it has left, and reports any error.  Returns
 * the chunk of the last stored batch, which may be freed already, and only serves for comparisons.
 */
const struct krc_chunk *krc_merge(struct krc_merger *merger, krc_batch *batch);

#endif
