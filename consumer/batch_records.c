/*
 * Counts which offsets of a batch have records, even after krc_drop_records has freed the records.
 * When the application acknowledges part of a batch, krc needs this count to know how many records
 * were delivered.
 */
#include <krc-bindings.h>
#include <stdlib.h>

#include "consumer/private.h"

struct krc_dropped {
    size_t count;
    int64_t offsets[]; /* the offsets of the batch's records, in ascending order */
};

static size_t count_below(const struct krc_dropped *dropped, int64_t offset)
{
    size_t low = 0, high = dropped->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (dropped->offsets[middle] < offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Counts from the batch's first record, because the application may have walked past some. */
int64_t krc_count_records(const void *records, int64_t from, int64_t to)
{
    const struct krc_batch *batch = records;
    const struct krc_dropped *dropped = batch->dropped;
    int64_t count = dropped != NULL
                        ? (int64_t)(count_below(dropped, to) - count_below(dropped, from))
                        : krc_records_count_between(&batch->item.records, from, to);
    return batch->item.records.header.magic == KRC_MAGIC_07 ? count > 0 : count;
}

/* Lists the offsets of the batch's records.  Returns NULL if out of memory. */
static struct krc_dropped *list_offsets_of(const struct krc_batch *batch)
{
    struct krc_item all = batch->item;
    struct krc_record record;
    struct krc_dropped *dropped = malloc(sizeof *dropped + (size_t)all.count * sizeof(int64_t));
    if (dropped == NULL)
        return NULL;
    dropped->count = 0;
    krc_records_rewind(&all.records);
    while (dropped->count < (size_t)all.count && krc_item_next_record(&all, &record))
        dropped->offsets[dropped->count++] = record.offset;
    return dropped;
}

/* Keeps what krc_count_records needs.  Without memory, the batch can only be counted as a whole. */
static void keep_offsets(struct krc_batch *batch)
{
    struct krc_delivery *part = batch->delivery;
    while (part != NULL && !krc_delivery_has_gaps(part))
        part = part->next_part;
    if (part == NULL || (batch->dropped = list_offsets_of(batch)) != NULL)
        return;
    for (; part != NULL; part = part->next_part)
        part->records = NULL;
}

/* The batch's decompression buffer moves to a spare batch, for reuse. */
void krc_drop_records(krc_batch *batch)
{
    KRC_HOLD(batch->krc);
    struct krc_batch *heir = krc_batch_new(batch->krc);
    if (batch->item.count > 0)
        keep_offsets(batch);
    krc_batch_drop_memory(batch);
    batch->item.records.left = batch->item.records.viewed = batch->item.count = 0;
    if (heir != NULL) {
        krc_buffer_swap(&heir->scratch, &batch->scratch);
        krc_batch_recycle(heir);
    }
    krc_buffer_free(&batch->scratch);
}
