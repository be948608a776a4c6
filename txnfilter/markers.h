/*
 * Decides without a broker which transactional batches were committed: the producer's next marker
 * in the log says so.
 *
 * One cursor walks ahead and adds the markers that it finds.  The reading cursor asks for the fate
 * of its batches, and removes the markers that it has passed.  Memory: 24 bytes for each marker
 * inside the longest open transaction, and an entry for each of their producers.
 *
 * The producer epoch is ignored: a marker's epoch can be one higher than that of its records
 * (KIP-890).
 */
#ifndef KRC_TXNFILTER_MARKERS_H
#define KRC_TXNFILTER_MARKERS_H

#include "base/index.h"

enum krc_txn_fate {
    KRC_TXN_UNDECIDED, /* no marker yet */
    KRC_TXN_COMMITTED,
    KRC_TXN_ABORTED,
    KRC_TXN_UNKNOWN, /* a gap before the next marker may have contained an earlier marker */
};

struct krc_markers {
    struct krc_marker *ring;
    uint32_t capacity; /* a power of two, or 0 */
    /* The sequence numbers of the oldest marker and of the next marker to be added.  They do not
     * wrap around at `capacity`. */
    uint32_t first, end;
    struct krc_index chains;     /* producer id -> its first and last marker in the ring */
    struct krc_marker_gap *gaps; /* the offset ranges that may have lost markers, in order */
    size_t gap_count;
};

/* Adds a marker.  Offsets must be increasing. */
int krc_markers_add(struct krc_markers *markers, int64_t producer_id, int64_t offset, bool commit,
                    krc_error *error) KRC_MUST_USE;

/* Offsets [from, to) are missing or unreadable, and may have contained markers of any producer.
 * from = to if only the bytes between two batches are unreadable. */
int krc_markers_add_gap(struct krc_markers *markers, int64_t from, int64_t to,
                        krc_error *error) KRC_MUST_USE;

/* Returns whether the producer's batch at `offset` was committed or aborted, as far as the known
 * markers show. */
enum krc_txn_fate krc_markers_fate(const struct krc_markers *markers, int64_t producer_id,
                                   int64_t offset);

/* Returns the offset of the marker that ends the batch's transaction; -1: not found yet. */
int64_t krc_markers_offset(const struct krc_markers *markers, int64_t producer_id, int64_t offset);

/* Removes the markers below `offset`, which the reading cursor has passed. */
void krc_markers_forget_below(struct krc_markers *markers, int64_t offset);

void krc_markers_free(struct krc_markers *markers);

#endif
