/*
 * Finds aborted batches in a fetch response, by the broker's list of aborted transactions: pairs of
 * producer id and first offset.
 *
 * The list can be unsorted, begin before the fetched offsets, have several entries for a producer,
 * or name a transaction whose records were compacted away.
 */
#ifndef KRC_TXNFILTER_ABORTED_H
#define KRC_TXNFILTER_ABORTED_H

#include "kafka/protocol/fetch.h"

struct krc_aborted_list {
    struct krc_fetch_aborted *list; /* owned by the caller */
    size_t count;
};

/* Starts using a response's list of aborted transactions.  It sorts `list` in place, and keeps a
 * pointer to it. */
void krc_aborted_begin(struct krc_aborted_list *aborted, struct krc_fetch_aborted *list,
                       size_t count);

/* Whether a transactional batch of this producer, which ends at `last_offset`, was aborted. */
bool krc_aborted_drops(const struct krc_aborted_list *aborted, int64_t producer_id,
                       int64_t last_offset);

/* Call this function for each commit or abort marker.  It ends the producer's listed transactions
 * that began before the marker. */
void krc_aborted_marker(struct krc_aborted_list *aborted, int64_t producer_id, int64_t offset);

#endif
