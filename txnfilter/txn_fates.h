/*
 * Decides whether a transaction that is read from a cluster was committed.
 *
 * krc checks each transaction's commit or abort marker itself.  Brokers also send a list of aborted
 * transactions, but it can be incomplete: a follower that appends several transactions at once
 * writes too high a last stable offset to its index, and after it becomes the leader, its look-up
 * stops too early.  So krc first looks for the marker in the responses that it has.  If the marker
 * is not there, the list does not have the transaction, and another response is on its way, krc
 * waits for the response.  If it had to rely on the list, krc remembers the transaction until its
 * marker arrives, and reports a contradiction.
 */
#ifndef KRC_TXNFILTER_TXN_FATES_H
#define KRC_TXNFILTER_TXN_FATES_H

#include "kafka/cluster/cluster.h"
#include "txnfilter/aborted.h"
#include "txnfilter/batch_filter.h"

struct krc_txn_fates {
    struct krc_aborted_list aborted; /* the broker's list for the present batches */
    struct krc_markers markers;      /* the markers in the responses that have arrived */
    int64_t scanned_to;              /* markers were looked for up to this offset; -1: nowhere */
    int64_t last_marker;             /* offset of the last marker; -1: none */
    struct krc_index unseen; /* producers whose transactions were decided without a marker */
    int64_t gap_end;         /* markers may be missing before this offset */
    /* The start offset of the last response that krc has waited for to find a marker, or -1. */
    int64_t awaited;
    uint64_t unlisted; /* the number of aborted batches that the broker's list has omitted */
};

void krc_txn_fates_init(struct krc_txn_fates *fates);
void krc_txn_fates_free(struct krc_txn_fates *fates);

/* Drops the known markers, after the fetch responses were discarded. */
void krc_txn_fates_discard(struct krc_txn_fates *fates);

/* Drops the markers and all earlier decisions, after the position was changed. */
void krc_txn_fates_forget(struct krc_txn_fates *fates);

/* Returns 1 if the caller should wait, because the next response may have the marker. */
int krc_txn_fates_await(struct krc_txn_fates *fates, struct krc_partition_fetch *fetch,
                        const struct krc_batch_header *header, krc_error *error) KRC_MUST_USE;

/* Returns KRC_TXN_COMMITTED or KRC_TXN_ABORTED for a transactional data batch, or an error. */
int krc_txn_fates_of(struct krc_txn_fates *fates, struct krc_partition_fetch *fetch,
                     const struct krc_batch_header *header, krc_error *error) KRC_MUST_USE;

/* Processes the marker in `item`.  Flags the item if the marker contradicts krc's earlier decision
 * to deliver or drop the transaction's records. */
void krc_txn_fates_marker(struct krc_txn_fates *fates, struct krc_item *item);

#endif
