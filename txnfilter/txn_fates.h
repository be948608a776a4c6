/*
 * Whether a transaction that is read from a cluster was committed.
 *
 * Its marker decides.  Brokers also send a list of aborted transactions, but it can be incomplete:
 * a follower that appends several transactions at once writes too high a last stable offset to its
 * index, and after it becomes the leader, its look-up stops too early.  So krc first looks for the
 * marker in the responses that it has.  If the marker is not there, the list does not have the
 * transaction, and another response is on its way, krc waits for that.  If only the list decided,
 * krc remembers the transaction until its marker arrives, and reports a contradiction.
 */
#ifndef KRC_TXNFILTER_TXN_FATES_H
#define KRC_TXNFILTER_TXN_FATES_H

#include "kafka/cluster/cluster.h"
#include "txnfilter/aborted.h"
#include "txnfilter/batch_filter.h"

struct krc_txn_fates {
    struct krc_aborted_list aborted; /* the broker's list for the present batches */
    struct krc_markers markers;      /* in the responses that krc has */
    int64_t scanned_to;              /* markers were looked for up to this offset; -1: nowhere */
    int64_t last_marker;             /* the offset of the last one; -1: none */
    struct krc_index unseen; /* producers whose transactions were decided without a marker */
    int64_t gap_end;         /* markers may be missing before this offset */
    int64_t awaited;         /* the begin of the last response that was waited for; -1 */
    uint64_t unlisted;       /* aborted batches that the list did not have */
};

void krc_txn_fates_init(struct krc_txn_fates *fates);
void krc_txn_fates_free(struct krc_txn_fates *fates);

/* The responses were discarded. */
void krc_txn_fates_discard(struct krc_txn_fates *fates);

/* The position was changed: earlier decisions do not matter any more. */
void krc_txn_fates_forget(struct krc_txn_fates *fates);

/* `awaits`: the marker may be in the response that is on its way; wait for it. */
int krc_txn_fates_await(struct krc_txn_fates *fates, struct krc_partition_fetch *fetch,
                        const struct krc_batch_header *header, bool *awaits,
                        krc_error *error) KRC_MUST_USE;

/* For a transactional batch of records; never UNDECIDED. */
int krc_txn_fates_of(struct krc_txn_fates *fates, struct krc_partition_fetch *fetch,
                     const struct krc_batch_header *header, enum krc_txn_fate *fate,
                     krc_error *error) KRC_MUST_USE;

/* `item` is a marker.  If the transaction was judged wrongly, the item reports it. */
void krc_txn_fates_marker(struct krc_txn_fates *fates, struct krc_item *item, bool commit);

#endif
