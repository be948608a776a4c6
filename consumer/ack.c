/*
 * Acknowledgements: all records below an offset are finished.
 */
#include "consumer/private.h"

/* The account of [start, offset), where `offset` lies in the range: exact inside a batch that is
 * held, else that of the range's begin, to which `offset` is moved. */
static struct krc_account account_inside(const struct krc_unacked_range *range, int64_t *offset)
{
    struct krc_account account = range->before;
    if (range->records == NULL || *offset <= range->from) {
        *offset = range->from;
        return account;
    }
    int64_t delivered = krc_records_count_between(range->records, range->from, *offset);
    if (range->records->header.magic == KRC_MAGIC_07)
        delivered = delivered > 0;
    account.delivered += delivered;
    account.absent += *offset - range->from - delivered;
    account.to = *offset;
    return account;
}

static void note_progress(struct krc_assigned_partition *assigned)
{
    assigned->krc->has_progressed = true;
    krc_assigned_changed(assigned);
    krc_commit_timer_start(assigned->krc);
}

static int ack_to(struct krc_assigned_partition *assigned, int64_t next_offset, krc_error *error)
{
    const struct krc_offsets *offsets = &assigned->tracker.offsets;
    assigned->finished.state = KRC_ACKED_SINCE_SEEK;
    assigned->last_ack = next_offset;
    struct krc_unacked_range *range;
    while ((range = krc_unacked_oldest(&assigned->unacked)) != NULL && range->to <= next_offset)
        krc_unacked_drop_oldest(&assigned->unacked);
    struct krc_account account = offsets->account;
    int32_t epoch = offsets->epoch;
    int64_t offset = next_offset;
    if (range != NULL) {
        account = account_inside(range, &offset);
        epoch = offset > range->from ? range->epoch : range->epoch_before;
    }
    note_progress(assigned);
    return offset > offsets->acknowledged
               ? krc_tracker_ack(&assigned->tracker, offset, epoch, &account, error)
               : KRC_OK;
}

int krc_assigned_ack_done(struct krc_assigned_partition *assigned, krc_error *error)
{
    const struct krc_unacked_range *range;
    while ((range = krc_unacked_oldest(&assigned->unacked)) != NULL && range->is_done)
        KRC_TRY(ack_to(assigned, range->to, error));
    return KRC_OK;
}

void krc_batch_ack_overtaken(struct krc_batch *batch, int64_t next_offset)
{
    struct krc_finished *finished = &batch->assigned->finished;
    if (finished->state == KRC_ACKED_NOTHING && batch->unfinished < finished->to)
        finished->state = KRC_ACKED_BEFORE_SEEK;
    if (next_offset < batch->item.to)
        batch->unfinished = next_offset;
    else
        krc_batch_settle(batch);
    note_progress(batch->assigned);
}

/* An offset beyond the target of the seek is of a newer batch, whose worker knows nothing of these.
 * False: it concerns none. */
static bool ack_overtaken(struct krc_assigned_partition *assigned, int64_t next_offset)
{
    bool any = false;
    if (assigned->finished.overtaken == 0 || next_offset > assigned->tracker.offsets.start)
        return false;
    for (struct krc_batch *batch = assigned->krc->out; batch != NULL; batch = batch->next)
        if (batch->assigned == assigned && batch->unfinished >= 0 &&
            batch->unfinished < next_offset) {
            krc_batch_ack_overtaken(batch, next_offset);
            any = true;
        }
    return any;
}

static int acknowledge(krc *handle, const char *topic, int32_t partition, int64_t next_offset,
                       krc_error *error)
{
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", topic, (int)partition);
    const struct krc_offsets *offsets = &assigned->tracker.offsets;
    if (ack_overtaken(assigned, next_offset) && next_offset < offsets->acknowledged)
        return KRC_OK;
    if (next_offset < offsets->acknowledged || next_offset > offsets->position)
        return krc_fail(error, KRC_E_INVALID,
                        "%s-%d: cannot acknowledge offset %lld: must be from %lld to %lld", topic,
                        (int)partition, (long long)next_offset, (long long)offsets->acknowledged,
                        (long long)offsets->position);
    assigned->finished.abandoned = INT64_MAX;
    KRC_TRY(ack_to(assigned, next_offset, error));
    return krc_assigned_ack_done(assigned, error);
}

int krc_ack(krc *handle, const char *topic, int32_t partition, int64_t next_offset,
            krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why; /* not cleared: this may be called for each record */
    return krc_return(acknowledge(handle, topic, partition, next_offset, &why), &why, error);
}
