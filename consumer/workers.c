/*
 * Batches that other threads return.  A worker only pushes its batch onto a stack; the thread that
 * uses the handle takes them all at once, in no particular order.
 */
#include "base/bytes.h"
#include "consumer/private.h"

static void give_back(krc_batch *batch, void (*take_back)(krc_batch *batch))
{
    if (batch == NULL)
        return;
    krc *handle = batch->krc;
    krc_batch *newest = atomic_load(&handle->returned);
    batch->take_back = take_back;
    do
        batch->next_returned = newest;
    while (!atomic_compare_exchange_weak(&handle->returned, &newest, batch));
    if (newest == NULL && handle->client != NULL)
        krc_loop_wake(handle->client->loop);
}

/* A worker pool drops the queued batches of a revoked partition, which is no mistake. */
static void note_abandoned(struct krc_assigned_partition *assigned)
{
    const struct krc_unacked_range *oldest = krc_unacked_oldest(&assigned->unacked);
    if (assigned->revocation != KRC_REVOKE_NONE)
        return;
    if (assigned->finished.abandoned < assigned->tracker.offsets.start)
        krc_note_held(assigned, assigned->finished.abandoned);
    else if (oldest != NULL && oldest->number == NULL)
        krc_note_held(assigned, oldest->from);
}

static void take_done(krc_batch *batch)
{
    struct krc_assigned_partition *assigned = batch->assigned;
    struct krc_unacked_range *range = krc_unacked_find(&assigned->unacked, batch->number);
    krc_error error;
    if (batch->unfinished >= 0)
        krc_batch_ack_overtaken(batch, batch->item.to);
    if (range == NULL)
        return;
    range->is_done = true;
    if (krc_assigned_ack_done(assigned, &error) < 0)
        krc_note_kind(batch->krc, KRC_KIND_COMMIT_FAILED, "", error.message);
    note_abandoned(assigned);
}

static int go_back(struct krc_assigned_partition *assigned, int64_t offset, krc_error *error)
{
    struct krc_offsets before = assigned->tracker.offsets;
    if (krc_cause_starts_history(before.cause))
        return KRC_OK; /* the offset has another record now; the reset in progress decides */
    KRC_TRY(krc_assigned_seek(assigned, offset, error));
    if (assigned->krc->client == NULL || assigned->state != KRC_ASSIGNED_OPEN)
        return KRC_OK;
    return krc_tracker_recall(&assigned->tracker, before.epochs, krc_epoch_before(&before, offset),
                              error);
}

/* If an earlier seek delivers the batch again, another one would skip the records between. */
static void take_failed(krc_batch *batch)
{
    struct krc_assigned_partition *assigned = batch->assigned;
    const struct krc_offsets *o = &assigned->tracker.offsets;
    int64_t from = batch->unfinished;
    krc_error error;
    if (krc_unacked_find(&assigned->unacked, batch->number) != NULL)
        from = batch->item.from > o->acknowledged ? batch->item.from : o->acknowledged;
    else if (from < 0 || from >= o->start)
        return;
    if (go_back(assigned, krc_least(from, krc_assigned_abandoned(assigned)), &error) < 0)
        krc_note_kind(batch->krc, KRC_KIND_STALLED, "", error.message);
}

void krc_done(krc_batch *batch)
{
    give_back(batch, take_done);
}

void krc_retry(krc_batch *batch)
{
    give_back(batch, take_failed);
}
