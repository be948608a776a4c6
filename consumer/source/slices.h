/*
 * Implements max.poll.records: a batch with more records is delivered in slices.  They share its
 * memory, and nothing is copied or checked twice.
 */
#ifndef KRC_CONSUMER_SOURCE_SLICES_H
#define KRC_CONSUMER_SOURCE_SLICES_H

#include "txnfilter/item.h"

struct krc_slices {
    const int64_t *records_max; /* points to the owner's limit, which may change; NULL: no limit */
    size_t *held; /* counts the bytes of decompressed batches; NULL: they are not counted */
    struct krc_sliced_batch *batch; /* NULL: no batch is being sliced */
};

/* If a RECORDS item has too many records, reduces it to its first max.poll.records records, and takes
 * over `scratch`. */
int krc_slices_begin(struct krc_slices *slices, struct krc_buffer *scratch, struct krc_item *item,
                     krc_error *error) KRC_MUST_USE;

/* Gets the next slice of the batch.  Returns false if no records are left. */
bool krc_slices_next(struct krc_slices *slices, struct krc_item *item);

bool krc_slices_remain(const struct krc_slices *slices);

/* Discards the rest of the batch.  A slice stays valid while its chunk is held. */
void krc_slices_end(struct krc_slices *slices);

#endif
