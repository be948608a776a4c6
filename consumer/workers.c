/*
 * Implements krc_done and krc_retry, which any thread may call.  A worker only pushes its batch
 * onto a stack; the thread that uses the handle takes all the batches at once.
 */
#include "consumer/private.h"

static void give_back(krc_batch *batch, void (*take_back)(krc_batch *batch), bool has_failed)
{
    if (batch == NULL)
        return;
    krc *handle = batch->krc;
    krc_batch *newest = atomic_load(&handle->returned);
    batch->take_back = take_back;
    batch->has_failed = has_failed;
    if (has_failed)
        atomic_fetch_add(&handle->retries_due, 1);
    else if (handle->client != NULL && handle->client->keeper != NULL)
        atomic_store_explicit(&handle->client->keeper->has_progress, true, memory_order_relaxed);
    do
        batch->next_returned = newest;
    while (!atomic_compare_exchange_weak(&handle->returned, &newest, batch));
    if (newest == NULL && handle->client != NULL && !atomic_load(&handle->is_delivering))
        krc_loop_wake(handle->client->loop);
}

/* Warns if the application has stopped inside a batch, whose remaining records will be committed. */
static void note_unread(const krc_batch *batch)
{
    int32_t left = batch->item.records.left;
    if (left == 0 || left == batch->unwalked || batch->delivery == NULL ||
        krc_batch_is_stale(batch) || !krc_has_offsets(batch->krc))
        return;
    int64_t next = krc_batch_next_offset(batch);
    if (next < batch->item.to)
        krc_note_slip(batch->krc, KRC_SLIP_UNREAD_DONE,
                      "krc_done finishes offsets %lld to %lld of %.200s-%d, although krc_next has "
                      "not returned them, so a commit skips these records: to stop inside a batch, "
                      "call krc_ack_batch and krc_release instead, or use krc_read",
                      (long long)next, (long long)batch->item.to - 1, batch->place.topic,
                      (int)batch->place.partition);
}

static void take_done(krc_batch *batch)
{
    struct krc_assigned_partition *assigned = batch->assigned;
    krc_error error;
    note_unread(batch);
    if (krc_work_done(&assigned->work, batch->delivery, &error) < 0)
        krc_note_kind(batch->krc, KRC_KIND_COMMIT_FAILED, "", error.message);
    krc_assigned_progressed(assigned);
    krc_note_released(assigned);
}

/* Rewinds the position for a retry.  Unlike a seek, it keeps the end offset and leader epochs. */
int krc_assigned_go_back(struct krc_assigned_partition *assigned, int64_t offset, krc_error *error)
{
    struct krc_offsets before = assigned->tracker.offsets;
    int64_t end = krc_assigned_known_end(assigned);
    krc_assigned_locate_origin(assigned);
    KRC_TRY(krc_assigned_jump(assigned, offset, error));
    if (assigned->state != KRC_ASSIGNED_OPEN)
        return KRC_OK;
    krc_assigned_keep_end(assigned, end);
    if (assigned->krc->client == NULL)
        return KRC_OK;
    return krc_tracker_recall(&assigned->tracker, before.epochs,
                              krc_offsets_epoch_before(&before, offset), error);
}

static void take_failed(krc_batch *batch)
{
    struct krc_assigned_partition *assigned = batch->assigned;
    krc_error error;
    if (krc_cause_starts_history(assigned->tracker.offsets.cause))
        return; /* the log was truncated or recreated, so the reset chooses the position */
    int64_t offset = krc_work_retry(&assigned->work, batch->delivery);
    for (krc_batch *old = batch->krc->out; offset >= 0 && old != NULL; old = old->next)
        if (old->assigned == assigned)
            old->retried_from = krc_least(old->retried_from, offset);
    if (offset >= 0 && krc_assigned_go_back(assigned, offset, &error) < 0)
        krc_note_kind(batch->krc, KRC_KIND_STALLED, "", error.message);
}

void krc_done(krc_batch *batch)
{
    give_back(batch, take_done, false);
}

void krc_retry(krc_batch *batch)
{
    give_back(batch, take_failed, true);
}
