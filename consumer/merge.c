/*
 * Merges the stored batches that follow a batch into it; merge.h explains how.
 */
#include "consumer/merge.h"

#include "consumer/private.h"

enum { VIEW_SIZE = sizeof(struct krc_record), VIEW_ALIGNMENT = _Alignof(struct krc_record) };

struct merging {
    struct krc_sequel sequel; /* must be the first member, because make_room casts it */
    struct krc_merger *merger;
    const struct krc_item *first;
    size_t last_size; /* the merged_size of the newest stored batch */
};

/* ---- Copying --------------------------------------------------------------------------------- */

/* Returns the memory that a stored batch takes in a merged one. */
static size_t merged_size(const struct krc_item *item)
{
    size_t size = sizeof(struct krc_delivery);
    struct krc_records walk = item->records;
    for (struct krc_record record; krc_records_next(&walk, &record);)
        size += VIEW_SIZE + record.key.len + record.value.len + record.headers.len;
    return size;
}

/* The buffer may still move, so the field only keeps its length, and whether it is null. */
static void copy_field(struct krc_buffer *copies, struct krc_bytes *field)
{
    if (field->data == NULL)
        return;
    memcpy(copies->data + copies->len, field->data, field->len);
    copies->len += field->len;
    field->data = (const uint8_t *)"";
}

static void copy_records(struct krc_merger *merger, struct krc_item *item)
{
    for (struct krc_record record; krc_item_next_record(item, &record);) {
        copy_field(&merger->copies, &record.key);
        copy_field(&merger->copies, &record.value);
        copy_field(&merger->copies, &record.headers);
        memcpy(merger->views.data + merger->views.len, &record, VIEW_SIZE);
        merger->views.len += VIEW_SIZE;
    }
}

static const uint8_t *point_field(struct krc_bytes *field, const uint8_t *copy)
{
    if (field->data != NULL)
        field->data = copy;
    return copy + field->len;
}

/* Puts the views behind the copies, and gives that buffer to the batch in place of its own records. */
static void replace_records(struct krc_merger *merger, struct krc_batch *batch)
{
    struct krc_item *item = &batch->item;
    size_t padding = -merger->copies.len % VIEW_ALIGNMENT;
    struct krc_record *views = memcpy(merger->copies.data + merger->copies.len + padding,
                                      merger->views.data, merger->views.len);
    const uint8_t *copy = merger->copies.data;
    for (struct krc_record *view = views; view < views + item->count; view++) {
        copy = point_field(&view->key, copy);
        copy = point_field(&view->value, copy);
        copy = point_field(&view->headers, copy);
    }
    krc_records_replace(&item->records, views, item->count);
    krc_chunk_drop(item->batch.chunk);
    item->batch = (struct krc_batch_view){.header = item->batch.header};
    merger->copies.len = merger->views.len = 0;
    krc_buffer_swap(&batch->copies, &merger->copies);
}

/* ---- Deciding -------------------------------------------------------------------------------- */

/* Reserves all memory before the position passes the item, so that nothing can fail afterwards. */
static bool make_room(struct krc_sequel *sequel, const struct krc_item *item)
{
    struct merging *m = (struct merging *)sequel;
    struct krc_merger *merger = m->merger;
    m->last_size = merged_size(item);
    if (m->last_size > sequel->bytes_left)
        return false;
    sequel->bytes_left -= m->last_size;
    sequel->records_left -= item->count;
    size_t count = (size_t)m->first->count + (size_t)item->count;
    return krc_buffer_reserve(&merger->views, count * VIEW_SIZE, NULL) == KRC_OK &&
           krc_buffer_reserve_within(&merger->copies, KRC_MERGED_BYTES_MAX - sequel->bytes_left,
                                     KRC_MERGED_BYTES_MAX, NULL) == KRC_OK;
}

/* The next stored batch is likely as large as the last one.  If that size does not fit, a trial
 * would only decompress it twice. */
static bool wants_more(const struct merging *m)
{
    return m->first->count < m->merger->records && m->sequel.records_left > 0 &&
           m->last_size <= m->sequel.bytes_left;
}

const struct krc_chunk *krc_merge(struct krc_merger *merger, krc_batch *batch)
{
    struct krc_item *first = &batch->item, next;
    struct krc_delivery *last = batch->delivery;
    const struct krc_chunk *chunk = first->batch.chunk;
    size_t size = merged_size(first);
    /* In Kafka 0.7, offsets are positions in a file, and several records may share one. */
    if (size > KRC_MERGED_BYTES_MAX || first->batch.header.magic == KRC_MAGIC_07)
        return chunk;
    struct merging m = {.sequel = {.epoch = first->epoch,
                                   .timestamp_type = first->records.timestamp_type,
                                   .records_left = batch->krc->pace.records_max - first->count,
                                   .bytes_left = KRC_MERGED_BYTES_MAX - size,
                                   .make_room = make_room},
                        .merger = merger,
                        .first = first,
                        .last_size = size};
    while (wants_more(&m) &&
           krc_assigned_next_part(batch->assigned, &m.sequel, &merger->scratch, &next, last)) {
        if (last == batch->delivery)
            copy_records(merger, first);
        copy_records(merger, &next);
        first->count += next.count;
        first->delivered += next.delivered;
        first->to = next.to;
        chunk = next.batch.chunk;
        last = last->next_part;
    }
    if (last != batch->delivery)
        replace_records(merger, batch);
    return chunk;
}
