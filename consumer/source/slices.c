/*
 * Splits a validated batch into slices.  One reference-counted chunk keeps both the batch's bytes
 * and its decompressed records alive.
 */
#include "consumer/source/slices.h"

#include <stdlib.h>

struct krc_sliced_batch {
    struct krc_chunk chunk; /* must be the first member, because free_batch casts it */
    struct krc_chunk *bytes;
    struct krc_buffer scratch;
    size_t *held;
    struct krc_item rest;
};

static void free_batch(struct krc_chunk *chunk)
{
    struct krc_sliced_batch *batch = (struct krc_sliced_batch *)chunk;
    if (batch->held != NULL)
        *batch->held -= batch->scratch.capacity;
    krc_chunk_drop(batch->bytes);
    krc_buffer_free(&batch->scratch);
    free(batch);
}

void krc_slices_end(struct krc_slices *slices)
{
    if (slices->batch != NULL)
        krc_chunk_drop(&slices->batch->chunk);
    slices->batch = NULL;
}

bool krc_slices_remain(const struct krc_slices *slices)
{
    return slices->batch != NULL && slices->batch->rest.count > 0;
}

bool krc_slices_next(struct krc_slices *slices, struct krc_item *item)
{
    struct krc_item *rest = &slices->batch->rest;
    struct krc_record record;
    int32_t count = 0;
    *item = *rest;
    if (rest->count > *slices->records_max) {
        while (count < *slices->records_max && krc_item_next_record(rest, &record)) {
            item->to = record.offset + 1;
            count++;
        }
        item->delivered = item->count = count;
    }
    rest->from = item->to;
    rest->delivered = rest->count -= item->count;
    if (item->count == 0)
        krc_slices_end(slices);
    return item->count > 0;
}

/* A Kafka 0.7 message set is never sliced, because all its records share one offset. */
int krc_slices_begin(struct krc_slices *slices, struct krc_buffer *scratch, struct krc_item *item,
                     krc_error *error)
{
    if (slices->records_max == NULL || item->count <= *slices->records_max ||
        item->delivered != item->count)
        return KRC_OK;
    struct krc_sliced_batch *batch = malloc(sizeof *batch);
    if (batch == NULL)
        return krc_fail_nomem(error, sizeof *batch);
    *batch = (struct krc_sliced_batch){.chunk = {.holders = 1, .gone = free_batch},
                                       .bytes = item->batch.chunk,
                                       .held = slices->held,
                                       .rest = *item};
    krc_chunk_hold(batch->bytes);
    krc_buffer_swap(&batch->scratch, scratch);
    if (batch->held != NULL)
        *batch->held += batch->scratch.capacity;
    batch->rest.batch.chunk = &batch->chunk;
    slices->batch = batch;
    krc_slices_next(slices, item);
    return KRC_OK;
}
