/* Tracks which records krc_read has finished, and acknowledges them after the application's flush. */
#include "consumer/read/private.h"

/* ---- Finished records that are not saved ---------------------------------------------------- */

static void end_unsaved(krc *handle)
{
    atomic_store(&handle->is_stopped, true);
    handle->reader.has_ended = true;
}

/* Returns whether krc_read has finished a record at or after `offset`.  Markers and gaps do not count,
 * because a sound program may acknowledge the previous record only after it has got the next one. */
static bool has_finished_record_from(const struct krc_assigned_partition *assigned, int64_t offset)
{
    const struct krc_record_reader *reader = &assigned->krc->reader;
    const krc_batch *batch = assigned->reading.batch;
    bool is_in_hand = batch != NULL && batch == reader->batch;
    int64_t end = is_in_hand ? reader->offset : krc_next_to_deliver(assigned);
    if (offset >= end)
        return false;
    if (assigned->reading.last_offset >= offset)
        return true;
    return is_in_hand && krc_count_records(batch, krc_greatest(offset, batch->item.from), end) > 0;
}

int krc_check_ack(struct krc_assigned_partition *assigned, int64_t next_offset, krc_error *error)
{
    krc *handle = assigned->krc;
    struct krc_record_reader *reader = &handle->reader;
    assigned->reading.acked_to = krc_greatest(assigned->reading.acked_to, next_offset);
    if (reader->flush != NULL || !has_finished_record_from(assigned, next_offset))
        return KRC_OK;
    if (krc_commits_unasked(handle) && assigned->resumes) {
        reader->unsaved = KRC_ACKED_LATE;
        end_unsaved(handle);
        return krc_check_saved(reader, error);
    }
    assigned->reading.has_late_acks = true;
    return KRC_OK;
}

/* A program whose acknowledgements lag behind krc_read has a queue, and must empty it before a commit. */
static int check_queues(const krc *handle, krc_error *error)
{
    const struct krc_record_reader *reader = &handle->reader;
    for (const struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        int64_t acked_to = a->reading.acked_to;
        bool is_in_hand = a->reading.batch != NULL && a->reading.batch == reader->batch;
        if (a->reading.has_late_acks &&
            (is_in_hand ? reader->offset >= acked_to : has_finished_record_from(a, acked_to)))
            return krc_fail(error, KRC_E_STATE,
                            "cannot commit: %s-%d is acknowledged only below offset %lld, "
                            "but " KRC_LATE_ACK
                            "; acknowledge all records first, " KRC_LATE_ACK_ADVICE,
                            a->place.topic, (int)a->place.partition, (long long)acked_to);
    }
    return KRC_OK;
}

/* ---- Acknowledging -------------------------------------------------------------------------- */

/* Returns the offset below which the partition's records are finished, or -1 if that is no news. */
static int64_t finished_to(const struct krc_assigned_partition *assigned)
{
    const struct krc_record_reader *reader = &assigned->krc->reader;
    const krc_batch *batch = assigned->reading.batch;
    if (batch == NULL) /* a truncation may have moved the position back */
        return krc_least(assigned->reading.finished_to, assigned->tracker.offsets.position);
    if (batch == reader->batch && reader->is_unfinished)
        return reader->offset;
    return krc_batch_next_offset(batch);
}

/* The only possible error is that the application has acknowledged further by itself. */
static void acknowledge(struct krc_assigned_partition *assigned, int64_t offset)
{
    krc_error ignored;
    assigned->reading.finished_to = -1;
    if (offset >= 0 && krc_work_ack(&assigned->work, offset, krc_count_records, &ignored) >= 0)
        krc_assigned_changed(assigned);
}

static void acknowledge_all(krc *handle)
{
    for (struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed)
        acknowledge(a, finished_to(a));
}

/* The heartbeat thread may use the client meanwhile, because a flush can take long. */
static void flush(krc *handle)
{
    struct krc_record_reader *reader = &handle->reader;
    int64_t began_ms = krc_loop_now_ms();
    krc_client_let_go(handle->client);
    bool is_saved = reader->flush(reader->flush_arg);
    krc_client_hold(handle->client);
    krc_pace_flushed(&handle->pace, krc_loop_now_ms() - began_ms);
    reader->needs_flush = reader->is_unfinished;
    if (is_saved)
        return;
    reader->unsaved = KRC_FLUSH_FAILED;
    end_unsaved(handle);
}

int krc_acknowledge_finished(krc *handle, enum krc_last_record last, krc_error *error)
{
    struct krc_record_reader *reader = &handle->reader;
    if (last == KRC_WITH_LAST_RECORD && reader->flush == NULL)
        KRC_TRY(check_queues(handle, error));
    if (last == KRC_WITH_LAST_RECORD)
        reader->is_unfinished = false;
    if (reader->flush != NULL && reader->needs_flush && reader->unsaved == KRC_NOTHING_UNSAVED)
        flush(handle);
    KRC_TRY(krc_check_saved(reader, error));
    acknowledge_all(handle);
    return KRC_OK;
}

/* If work is unsaved, an error has said already that nothing more is committed. */
void krc_acknowledge_after_commits(krc *handle)
{
    if (handle->reader.unsaved == KRC_NOTHING_UNSAVED)
        acknowledge_all(handle);
}

int krc_commit_finished(krc *handle, krc_error *error)
{
    KRC_TRY(krc_acknowledge_finished(handle, KRC_WITHOUT_LAST_RECORD, error));
    if (!krc_has_offsets(handle))
        return KRC_OK;
    KRC_TIME_CALL(handle->client);
    KRC_TRY(krc_await_commits(handle, error));
    return krc_commit_now(handle, KRC_COMMIT_ACKNOWLEDGED, error);
}

void krc_set_flush(krc *handle, bool (*flush_output)(void *arg), void *arg)
{
    KRC_HOLD(handle);
    handle->reader.has_removed_flush |= handle->reader.flush != NULL && flush_output == NULL;
    handle->reader.flush = flush_output;
    handle->reader.flush_arg = arg;
}

/* ---- Giving batches up ---------------------------------------------------------------------- */

void krc_drop_open_batch(struct krc_assigned_partition *assigned)
{
    if (assigned->reading.batch != NULL)
        krc_batch_detach(assigned->reading.batch);
    assigned->reading.batch = NULL;
    assigned->reading.finished_to = assigned->reading.last_offset = -1;
    assigned->reading.has_late_acks = false;
    assigned->reading.acked_to = 0;
}

/* A seek forgets the batches before it, so their finished records must be acknowledged now.  If the
 * flush fails, the next call reports that. */
void krc_give_up_before_seek(struct krc_assigned_partition *assigned)
{
    if (finished_to(assigned) >= 0)
        (void)!krc_acknowledge_finished(assigned->krc, KRC_WITHOUT_LAST_RECORD, NULL);
    krc_drop_open_batch(assigned);
}

int krc_give_up_revoked(krc *handle, krc_error *error)
{
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        if (a->revocation == KRC_REVOKE_NONE || finished_to(a) < 0)
            continue;
        if (krc_commits_at(handle, KRC_AT_REVOCATION))
            KRC_TRY(krc_acknowledge_finished(handle, KRC_WITHOUT_LAST_RECORD, error));
        krc_drop_open_batch(a);
    }
    return KRC_OK;
}

static void release_finished(krc_batch *batch)
{
    struct krc_assigned_partition *assigned = batch->assigned;
    assigned->reading.batch = NULL;
    if (batch->krc->reader.flush == NULL)
        acknowledge(assigned, batch->item.to);
    else
        assigned->reading.finished_to = batch->item.to;
    krc_batch_release(batch);
}

/* A fetch is sent only if its largest possible response fits beside those that are held. */
static bool is_memory_short(const krc *handle)
{
    if (handle->client == NULL)
        return false;
    const struct krc_link *link = &handle->client->cluster.link;
    int64_t held = (int64_t)link->frames->held, limit = link->settings.buffered_max_bytes;
    return held > limit / 2 || held + (int64_t)link->frames->expected > limit;
}

/* A batch keeps its whole response in memory, so paused batches could stop the other partitions. */
static int fetch_again_later(krc_batch *batch, krc_error *error)
{
    krc *handle = batch->krc;
    KRC_TRY(krc_acknowledge_finished(handle, KRC_WITHOUT_LAST_RECORD, error));
    batch->assigned->reading.batch = NULL;
    krc_retry(batch);
    krc_batches_take_back(handle);
    return KRC_OK;
}

int krc_sort_out_batches(krc *handle, krc_batch **open, krc_error *error)
{
    *open = NULL;
    for (krc_batch *batch = handle->out, *next; batch != NULL; batch = next) {
        next = batch->next;
        if (batch->assigned == NULL)
            krc_batch_release(batch);
        else if (krc_batch_next_offset(batch) == batch->item.to)
            release_finished(batch);
        else if (!batch->assigned->paused)
            *open = batch;
        else if (is_memory_short(handle))
            KRC_TRY(fetch_again_later(batch, error));
    }
    return KRC_OK;
}
