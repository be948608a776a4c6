/*
 * Merges the stored batches that follow a batch into it; merge.h explains how.
 */
#include "consumer/merge.h"

#include "consumer/private.h"

enum { VIEW_SIZE = sizeof(struct krc_record), VIEW_ALIGNMENT = _Alignof(struct krc_record) };

struct merging {
    struct krc_merger *merger;
    const struct krc_item *first;
    int64_t records_max;
    size_t size;      /* the sum of merged_size over all stored batches so far */
    size_t last_size; /* the merged_size of the newest stored batch */
};

/* ---- Copying --------------------------------------------------------------------------------- */

/* Returns the memory that a stored batch takes in a merged one. */
static size_t merged_size(const struct krc_item *item)
{
    size_t size = sizeof(struct krc_delivery);
    struct krc_records walk = item->records;
    struct krc_record record;
    while (krc_records_next(&walk, &record) && record.offset < item->to)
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

static bool has_room_for(const struct merging *m, int64_t records, size_t size)
{
    return m->first->count + records <= m->records_max && m->size + size <= KRC_MERGED_BYTES_MAX;
}

/* Reserves all memory before the position passes the item, so that nothing can fail afterwards. */
static bool make_room(struct merging *m, const struct krc_item *item)
{
    struct krc_merger *merger = m->merger;
    size_t count = (size_t)m->first->count + (size_t)item->count;
    m->last_size = merged_size(item);
    if (!has_room_for(m, item->count, m->last_size))
        return false;
    m->size += m->last_size;
    return krc_buffer_reserve(&merger->views, count * VIEW_SIZE, NULL) == KRC_OK &&
           krc_buffer_reserve_within(&merger->copies, m->size, KRC_MERGED_BYTES_MAX, NULL) ==
               KRC_OK;
}

/* Passed offsets raise an event exactly if they have an explanation. */
static bool admit(struct merging *m, const struct krc_item *item)
{
    if (item->type == KRC_ITEM_PASSED)
        return *item->why == '\0';
    return item->type == KRC_ITEM_RECORDS &&
           item->records.timestamp_type == m->first->records.timestamp_type && make_room(m, item);
}

/* Shows the next batch only if it is at hand, and has the same leader epoch. */
static int show_part(struct krc_taker *taker, struct krc_item *item, krc_error *error)
{
    const struct merging *m = taker->reader;
    struct krc_source *source = taker->source;
    const struct krc_batch_header *header = source->ops->peek(source, item->from, KRC_PEEK_TO_READ);
    if (header == NULL || header->leader_epoch != m->first->epoch)
        return krc_leave_batch(item);
    return source->ops->show(source, taker->settled, item, error);
}

/* Decompresses no more than can fit. */
static int open_part(struct krc_taker *taker, struct krc_item *item, krc_error *error)
{
    int64_t room = KRC_MERGED_BYTES_MAX - (int64_t)((struct merging *)taker->reader)->size;
    size_t limit = (size_t)krc_least(taker->source->config->max_decompressed_bytes, room);
    return krc_records_open(&item->records, item->batch.bytes, &item->batch.header,
                            taker->source->codecs, limit, taker->scratch, error);
}

/* Takes the batch if it fits.  Otherwise it stays with its source, also after an error. */
static int take_part(struct krc_taker *taker, struct krc_item *item, int rc, krc_error *error)
{
    struct merging *m = taker->reader;
    if (item->type == KRC_ITEM_RECORDS &&
        item->batch.header.count > m->records_max - m->first->count)
        return krc_leave_batch(item); /* records that are known to be too many are not opened */
    if (item->type == KRC_ITEM_RECORDS)
        rc = krc_open_judged(taker, item, error);
    return rc > 0 && admit(m, item) ? taker->source->ops->take(taker->source, item, rc, error)
                                    : krc_leave_batch(item);
}

/* The next stored batch is likely as large as the last one.  If that size does not fit, a trial
 * would only decompress it twice. */
static bool wants_more(const struct merging *m)
{
    return m->first->count < m->merger->records && has_room_for(m, 1, m->last_size);
}

const struct krc_chunk *krc_merge(struct krc_merger *merger, krc_batch *batch)
{
    struct krc_item *first = &batch->item, next;
    struct krc_delivery *last = batch->delivery;
    const struct krc_chunk *chunk = first->batch.chunk;
    /* In Kafka 0.7, offsets are positions in a file, and several records may share one. */
    if (first->batch.header.magic == KRC_MAGIC_07)
        return chunk;
    struct merging m = {merger, first, .records_max = batch->krc->pace.records_max};
    struct krc_taker taker = {
        .scratch = &merger->scratch, .show = show_part, take_part, open_part, &m};
    m.size = m.last_size = merged_size(first);
    while (wants_more(&m) && krc_assigned_next_part(batch->assigned, &taker, &next, last)) {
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
