/*
 * Manages the batches that the application holds until it releases them.  A few released batches
 * are kept for reuse, together with their decompression buffers.
 */
#include <krc-bindings.h>
#include <stdlib.h>

#include "base/inline.h"
#include "base/list.h"
#include "consumer/private.h"

#if defined(__SANITIZE_ADDRESS__)
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(data, len) ((void)(data), (void)(len))
#define ASAN_UNPOISON_MEMORY_REGION(data, len) ((void)(data), (void)(len))
#endif

enum {
    BATCHES_KEPT = 4,
    SCRATCH_KEPT = 4 << 20, /* the largest decompression buffer that is kept for reuse */
};

struct krc_batch *krc_batch_new(krc *handle)
{
    struct krc_batch *batch = handle->reuse;
    if (batch == NULL) {
        batch = calloc(1, sizeof *batch);
        if (batch != NULL)
            batch->krc = handle;
        return batch;
    }
    handle->reuse = batch->next;
    handle->reuse_count--;
    ASAN_UNPOISON_MEMORY_REGION(batch->scratch.data, batch->scratch.capacity);
    return batch;
}

KRC_INLINE void krc_batch_recycle(struct krc_batch *batch)
{
    krc *handle = batch->krc;
    if (handle->reuse_count == BATCHES_KEPT) {
        krc_buffer_free(&batch->scratch);
        free(batch);
        return;
    }
    handle->reuse_count++;
    krc_buffer_trim(&batch->scratch, SCRATCH_KEPT);
    ASAN_POISON_MEMORY_REGION(batch->scratch.data, batch->scratch.capacity);
    batch->next = handle->reuse;
    handle->reuse = batch;
}

void krc_batch_hand_out(struct krc_batch *batch)
{
    krc *handle = batch->krc;
    handle->last_found = batch->assigned;
    handle->pace.handed = (struct krc_paced_batch){batch->place.topic, batch->place.partition,
                                                   batch->item.count, batch->item.from};
    batch->take_back = NULL;
    batch->unwalked = batch->item.records.left;
    batch->retried_from = INT64_MAX;
    KRC_LIST_INSERT(&handle->out, batch, next, back);
    if (handle->client != NULL)
        handle->client->cluster.link.frames->held += batch->counted =
            batch->scratch.capacity + batch->copies.capacity;
}

/* The next merge reuses the buffer, except with ASan, which then reports any use after a release. */
static void drop_copies(struct krc_batch *batch)
{
#if !defined(__SANITIZE_ADDRESS__)
    krc_buffer_swap(&batch->copies, &batch->krc->merger.copies);
#endif
    krc_buffer_free(&batch->copies);
}

KRC_INLINE void krc_batch_drop_memory(struct krc_batch *batch)
{
    if (batch->copies.data != NULL)
        drop_copies(batch);
    krc_chunk_drop(batch->item.batch.chunk);
    batch->item.batch.chunk = NULL;
    if (batch->krc->client != NULL)
        batch->krc->client->cluster.link.frames->held -= batch->counted;
    batch->counted = 0;
}

KRC_INLINE void krc_batch_detach(struct krc_batch *batch)
{
    struct krc_assigned_partition *assigned = batch->assigned;
    /* Only an offset store needs the account of an offset inside a released batch. */
    if (batch->delivery != NULL && batch->delivery->next_part != NULL && batch->krc->store == NULL)
        krc_work_join_parts(&assigned->work, batch->delivery);
    while (batch->delivery != NULL)
        krc_work_release(&assigned->work, batch->delivery, assigned->revocation != KRC_REVOKE_NONE);
    batch->assigned = NULL;
}

KRC_INLINE void krc_batch_release(struct krc_batch *batch)
{
    krc_batch_detach(batch);
    batch->krc->has_released = true;
    krc_batch_drop_memory(batch);
    if (batch->dropped != NULL)
        free(batch->dropped);
    batch->dropped = NULL;
    KRC_LIST_REMOVE(batch, next, back);
    krc_batch_recycle(batch);
}

/* A release right after krc_done is a common mistake, so it is ignored. */
void krc_release(krc_batch *batch)
{
    if (batch == NULL || batch->take_back != NULL)
        return;
    KRC_HOLD(batch->krc);
    krc_batch_release(batch);
}

/* Not inline, so that krc_batches_take_back saves no registers when it has nothing to do. */
__attribute__((noinline)) static void take_back_all(krc *handle)
{
    struct krc_batch *oldest = NULL, *next;
    for (struct krc_batch *batch = atomic_exchange(&handle->returned, NULL); batch; batch = next) {
        next = batch->next_returned;
        batch->next_returned = oldest;
        oldest = batch;
    }
    for (struct krc_batch *batch = oldest; batch != NULL; batch = next) {
        next = batch->next_returned;
        if (batch->has_failed)
            atomic_fetch_sub(&handle->retries_due, 1);
        if (batch->assigned != NULL)
            batch->take_back(batch);
        krc_batch_release(batch);
    }
}

void krc_batches_take_back(krc *handle)
{
    if (atomic_load_explicit(&handle->returned, memory_order_relaxed) != NULL)
        take_back_all(handle);
}

/* Not inline, so that krc_next saves no registers. */
__attribute__((noinline)) static int next_without_view(struct krc_item *item,
                                                       struct krc_record *record)
{
    return krc_item_next_record(item, record);
}

int krc_next(krc_batch *batch, struct krc_record *record)
{
    if (batch == NULL || batch->item.records.left == 0)
        return 0;
    struct krc_item *item = &batch->item;
    const struct krc_record *view = krc_records_next_view(&item->records, item->from, item->to);
    if (view == NULL)
        return next_without_view(item, record);
    *record = *view;
    return 1;
}

int64_t krc_batch_next_offset(const struct krc_batch *batch)
{
    const struct krc_item *item = &batch->item;
    if (item->records.left == 0)
        return item->to;
    struct krc_records rest = item->records;
    for (struct krc_record record; krc_records_next(&rest, &record);)
        if (record.offset >= item->from)
            return krc_least(record.offset, item->to);
    return item->to;
}

/* Extends `all` to the end of `part`.  In every format, the parts of a batch are in one buffer, in
 * their order. */
static inline struct krc_span span_of(struct krc_bytes *all, struct krc_bytes part)
{
    if (part.len == 0)
        return part.data == NULL ? (struct krc_span){-1, -1} : (struct krc_span){0, 0};
    if (all->data == NULL)
        all->data = part.data;
    all->len = (size_t)(part.data - all->data) + part.len;
    return (struct krc_span){part.data - all->data, (int64_t)all->len};
}

struct krc_bytes krc_batch_spans(const krc_batch *batch, struct krc_record_spans *spans)
{
    struct krc_item rest = batch->item;
    struct krc_bytes all = {0};
    if (batch->unwalked != rest.records.left) /* the application gets all the other records here */
        ((krc_batch *)(uintptr_t)batch)->unwalked = rest.records.left;
    for (struct krc_record record; krc_item_next_record(&rest, &record); spans++) {
        spans->offset = record.offset;
        spans->timestamp_ms = record.timestamp_ms;
        spans->key = span_of(&all, record.key);
        spans->value = span_of(&all, record.value);
        spans->headers = span_of(&all, record.headers);
    }
    return all;
}

void krc_batch_info(const krc_batch *batch, struct krc_batch_info *info)
{
    const struct krc_item *item = &batch->item;
    *info = (struct krc_batch_info){
        .topic = batch->place.topic,
        .partition = batch->place.partition,
        .leader_epoch = item->epoch,
        .base_offset = item->batch.header.base_offset,
        .next_offset = item->to,
        .records = item->count,
        .timestamp_type = (enum krc_timestamp_type)item->records.timestamp_type,
    };
}

const struct krc_uuid *krc_batch_topic_id(const krc_batch *batch)
{
    return &batch->place.topic_id;
}
