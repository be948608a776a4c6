/*
 * Opens, reads and closes one assigned partition.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "consumer/private.h"
#include "consumer/source/cluster_source.h"
#include "consumer/source/places.h"
#include "consumer/source/store_trace.h"

static void leave_history(struct krc_assigned_partition *assigned,
                          const struct krc_offset_update *reset)
{
    assigned->held.noted = -1;
    if (reset->cause == KRC_CAUSE_RECREATED) {
        krc_work_recreated(&assigned->work);
        return;
    }
    krc_work_truncated(&assigned->work, &assigned->tracker.left.account);
    if (assigned->divergence < 0 || reset->to < assigned->divergence)
        assigned->divergence = reset->to;
}

/* Begins a new history, after a seek into a log that was truncated or recreated. */
static void begin_history(struct krc_assigned_partition *assigned, bool is_recreated)
{
    krc_history_begin(&assigned->history);
    if (is_recreated)
        krc_work_recreated(&assigned->work);
}

static void record_reset(struct krc_assigned_partition *assigned, const struct krc_event *event,
                         const struct krc_offset_update *reset)
{
    struct krc_reading_origin *origin = &assigned->origin;
    krc_history_reset(&assigned->history, event, reset, &assigned->tracker.left);
    krc_origin_locate(origin, &assigned->tracker, &assigned->tracker.left);
    if (reset->new_history || origin->reset.history != assigned->history.number)
        origin->reset = (struct krc_chosen_reset){.history = assigned->history.number,
                                                  .topic_id = assigned->place.topic_id,
                                                  .start = reset->new_history ? reset->to : -1};
    origin->reset.newest = reset->to;
}

/* Keeps timed commits from passing a loss until the application knows of it. */
KRC_COLD static void hold_commits(struct krc_assigned_partition *assigned,
                                  const struct krc_event *loss)
{
    if (assigned->krc->reader.hooks != NULL)
        return;
    if (loss->type == KRC_EVENT_TRUNCATED || loss->type == KRC_EVENT_RECREATED)
        assigned->untold_loss = 0;
    else if (!assigned->has_untold_loss)
        assigned->untold_loss = loss->from;
    assigned->has_untold_loss = true;
}

/* Without an offset, the next run could not report records that retention deletes meanwhile. */
static bool is_idle_without_offset(const struct krc_assigned_partition *assigned)
{
    return !assigned->work.has_delivered && krc_work_committed_offset(&assigned->work) < 0;
}

static void on_event(void *arg, const struct krc_event *event,
                     const struct krc_offset_update *reset)
{
    struct krc_assigned_partition *assigned = arg;
    if (reset != NULL && reset->new_history)
        leave_history(assigned, reset);
    if (reset != NULL)
        record_reset(assigned, event, reset);
    else if (event->type == KRC_EVENT_RECREATED)
        begin_history(assigned, true);
    if (event->type == KRC_EVENT_RECREATED && assigned->topic != NULL)
        assigned->topic->reported_recreations = assigned->topic->recreations;
    if (event->type != KRC_EVENT_CAUGHT_UP && krc_is_loss(event)) {
        hold_commits(assigned, event);
        assigned->chosen.awaits_step = true;
    }
    if (reset != NULL || (event->type == KRC_EVENT_CAUGHT_UP && is_idle_without_offset(assigned)))
        krc_keep_position(assigned);
    if (krc_event_kind(event) == KRC_KIND_NO_TOPIC_ID)
        krc_note_unprotected(assigned->krc, &assigned->place);
    else
        krc_push_event(assigned->krc, event);
}

/* ---- Open ----------------------------------------------------------------------------------- */

int krc_assigned_load(struct krc_assigned_partition *assigned, krc_error *error)
{
    krc *handle = assigned->krc;
    bool follows = assigned->start == KRC_STORED;
    if (handle->store == NULL || assigned->loaded)
        return KRC_OK;
    int rc = krc_history_load(&assigned->history, krc_idle_store(handle),
                              krc_store_group(handle->config), follows, &assigned->stored, error);
    if (follows || rc < 0)
        krc_trace_loaded(handle->config, &assigned->place, rc, &assigned->stored, error);
    if (rc == 0 && follows && assigned->resumes)
        rc = krc_refuse_renamed_group(handle, &assigned->place, error);
    assigned->loaded = rc >= 0;
    if (rc != 1 || !follows)
        return rc < 0 ? rc : KRC_OK;
    krc_assigned_changed(assigned); /* with commit.to.group, the group may lack the stored offset */
    if (krc_history_unprotected(&assigned->history, &assigned->stored))
        krc_note_unprotected(handle, &assigned->place);
    return KRC_OK;
}

static int new_source(struct krc_assigned_partition *assigned, struct krc_source **source,
                      krc_error *error)
{
    krc *handle = assigned->krc;
    if (assigned->log != NULL)
        return krc_place_source_new(source, assigned->log, handle->config, handle->codecs, error);
    return krc_cluster_source_new(source, &handle->client->cluster, assigned->topic,
                                  assigned->place.partition, handle->config, handle->codecs,
                                  assigned, error);
}

/* The rest of a sliced batch keeps its whole response in memory. */
static bool drop_slices(void *owner)
{
    struct krc_slices *slices = &((struct krc_assigned_partition *)owner)->tracker.slices;
    bool remain = krc_slices_remain(slices);
    krc_slices_end(slices);
    return remain;
}

int krc_assigned_open_at(struct krc_assigned_partition *assigned, int64_t start, krc_error *error)
{
    krc *handle = assigned->krc;
    struct krc_source *source;
    krc_assigned_end_suspension(assigned);
    int rc = new_source(assigned, &source, error);
    krc_error_at(rc < 0 ? error : NULL, assigned->place.topic, assigned->place.partition, -1, -1);
    KRC_TRY(rc);
    if (assigned->topic != NULL)
        krc_cluster_source_expect(source, &assigned->place.topic_id);
    source->until = assigned->until;
    source->is_look_ahead = handle->is_scanning;
    source->has_judged_end = !handle->is_scanning;
    source->asks_group = handle->client != NULL && handle->store == NULL;
    krc_tracker_open(&assigned->tracker, &assigned->place, source, on_event, assigned);
    assigned->state = KRC_ASSIGNED_OPEN;
    assigned->tracker.has_sought = assigned->opening > 0;
    assigned->opening = ++handle->openings;
    assigned->tracker.is_new = assigned->is_new;
    assigned->tracker.is_added = assigned->is_added;
    assigned->tracker.slices.records_max = &handle->pace.records_max;
    if (handle->client != NULL) {
        assigned->tracker.slices.held = &handle->client->cluster.link.frames->held;
        krc_cluster_source_of(source)->fetch->drop_rest = drop_slices;
    }
    assigned->tracker.now_ms = krc_now_ms();
    if (handle->client != NULL && assigned->paused)
        krc_cluster_source_pause(source, true);
    return krc_tracker_assign(&assigned->tracker, start,
                              start == KRC_STORED ? &assigned->stored : NULL, error);
}

static int read_store(struct krc_assigned_partition *assigned, krc_error *error)
{
    krc *handle = assigned->krc;
    krc_commits_join_writer(handle);
    KRC_TRY(krc_check_store(handle, error));
    KRC_TRY(krc_assigned_load(assigned, error));
    return krc_judge_addition(assigned, error);
}

int krc_assigned_open_or_end(struct krc_assigned_partition *assigned, krc_error *error)
{
    krc *handle = assigned->krc;
    if (assigned->state != KRC_ASSIGNED_WAITING)
        return KRC_OK;
    if (assigned->topic != NULL && assigned->opening == 0)
        assigned->place.topic_id = assigned->topic->id;
    int rc = read_store(assigned, error);
    if (rc < 0 && krc_store_may_recover(handle->store, rc)) {
        krc_retry_store_later(handle);
        return rc;
    }
    handle->store_backoff_ms = 0;
    if (rc >= 0)
        rc = assigned->open_again != NULL ? assigned->open_again(assigned, error)
                                          : krc_assigned_open_at(assigned, assigned->start, error);
    if (rc < 0 && rc != KRC_E_INTERRUPTED)
        krc_assigned_fail(assigned, rc);
    return rc;
}

/* Accepts a truncated or recreated log, because the application has seeked after the error. */
static void accept_divergence(struct krc_assigned_partition *assigned)
{
    begin_history(assigned, assigned->tracker.offsets.cause == KRC_CAUSE_RECREATED);
    if (assigned->topic != NULL)
        assigned->place.topic_id = assigned->topic->id;
}

int krc_assigned_reopen(struct krc_assigned_partition *assigned, krc_error *error)
{
    krc *handle = assigned->krc;
    assigned->state = KRC_ASSIGNED_WAITING;
    handle->unfinished++;
    handle->current = NULL;
    handle->seen_generation = 0;
    assigned->failure = KRC_OK;
    krc_run_continues(handle);
    if (assigned->topic != NULL)
        krc_topic_forget_refusal(&handle->client->cluster.metadata, assigned->topic);
    if (assigned->opening == 0)
        return KRC_OK; /* the partition was never opened, and may not exist */
    if (krc_cause_starts_history(assigned->tracker.offsets.cause))
        accept_divergence(assigned);
    return krc_assigned_open_or_end(assigned, error);
}

/* ---- Read ----------------------------------------------------------------------------------- */

/*
 * Reserves the memory for tracking the next delivered batch.  An offset store needs exact record
 * counts up to any committed offset, so with a store more batches are tracked separately before
 * their entries are merged.
 */
static inline int reserve_delivery(const krc *handle, struct krc_work *work, krc_error *error)
{
    enum { KEPT_FOR_STORE = 65536 };
    size_t kept = handle->store != NULL ? KEPT_FOR_STORE / handle->assigned_count : 0;
    if (!krc_work_needs_memory(work, kept))
        return KRC_OK;
    struct krc_delivery *memory = malloc(sizeof *memory);
    if (memory == NULL)
        return krc_fail_nomem(error, sizeof *memory);
    krc_work_give(work, memory);
    return KRC_OK;
}

int krc_assigned_next(struct krc_assigned_partition *assigned, struct krc_batch *batch,
                      krc_error *error)
{
    struct krc_item *item = &batch->item;
    krc_assigned_changed(assigned);
    /* Reserve memory before reading, because the position must not pass a batch that cannot be
     * delivered. */
    KRC_TRY(reserve_delivery(assigned->krc, &assigned->work, error));
    if (!assigned->has_begun && !krc_judge_beginning(assigned, KRC_ITEM_WAIT))
        return KRC_ITEM_WAIT;
    do {
        const krc *handle = assigned->krc;
        KRC_TRY(krc_tracker_next(&assigned->tracker, &batch->scratch, item, error));
        if (item->type != KRC_ITEM_RECORDS && assigned->chosen.awaits_step)
            krc_keep_position(assigned);
        if (item->type == KRC_ITEM_PASSED && handle->passed.take != NULL)
            KRC_TRY(handle->passed.take(handle->passed.scan, &assigned->place, item, error));
    } while (item->type == KRC_ITEM_PASSED || item->type == KRC_ITEM_CAUGHT_UP);
    if (!assigned->has_begun)
        krc_judge_beginning(assigned, (int)item->type);
    else if (item->type == KRC_ITEM_WAIT && assigned->topic != NULL &&
             assigned->topic->reported_recreations != assigned->topic->recreations)
        krc_judge_recreation(assigned);
    if (item->type == KRC_ITEM_RECORDS) {
        batch->assigned = assigned;
        batch->place = assigned->place;
        batch->seeks = assigned->seeks;
        krc_chunk_hold(item->batch.chunk);
        krc_work_deliver(&assigned->work, &assigned->tracker.before, batch, &batch->delivery);
    }
    return (int)item->type;
}

bool krc_assigned_next_part(struct krc_assigned_partition *assigned, struct krc_taker *taker,
                            struct krc_item *item, struct krc_delivery *last)
{
    krc *handle = assigned->krc;
    if (handle->spare_deliveries == NULL && reserve_delivery(handle, &assigned->work, NULL) < 0)
        return false;
    if (!krc_tracker_next_by(&assigned->tracker, taker, item))
        return false;
    krc_work_deliver_part(&assigned->work, &assigned->tracker.before, last);
    return true;
}

void krc_assigned_pause(struct krc_assigned_partition *assigned, bool paused)
{
    assigned->paused = paused;
    if (assigned->krc->client != NULL && assigned->state == KRC_ASSIGNED_OPEN)
        krc_cluster_source_pause(assigned->tracker.source, paused);
}

int64_t krc_assigned_known_end(const struct krc_assigned_partition *assigned)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    if (assigned->state != KRC_ASSIGNED_OPEN || assigned->krc->client == NULL)
        return o->state == KRC_ENDED && assigned->until < 0 ? o->position : KRC_NO_END;
    const struct krc_cluster_source *source = krc_cluster_source_of(assigned->tracker.source);
    return source->end >= 0 ? source->end : source->earlier_end;
}

void krc_assigned_keep_end(struct krc_assigned_partition *assigned, int64_t end)
{
    struct krc_source *source = assigned->tracker.source;
    if (assigned->krc->client != NULL)
        krc_cluster_source_of(source)->earlier_end = end;
    else if (end != KRC_NO_END)
        source->until = end;
}

/* ---- Close ---------------------------------------------------------------------------------- */

void krc_assigned_end(struct krc_assigned_partition *assigned)
{
    if (assigned->state == KRC_ASSIGNED_OPEN) {
        struct krc_source *source = assigned->tracker.source;
        source->ops->log_offsets(source, &assigned->log_offsets);
        assigned->undecided = source->ops->undecided(source);
        assigned->resumed = source->resumed;
        assigned->settled = krc_tracker_settled(&assigned->tracker);
        krc_tracker_close(&assigned->tracker);
    }
    krc_assigned_end_suspension(assigned);
    if (assigned->state != KRC_ASSIGNED_DONE) {
        assigned->krc->unfinished--;
        krc_run_continues(assigned->krc);
    }
    assigned->state = KRC_ASSIGNED_DONE;
}

void krc_assigned_remove(struct krc_assigned_partition *assigned)
{
    krc *handle = assigned->krc;
    krc_commits_join_writer(handle); /* its job points to the partition */
    for (struct krc_batch *batch = handle->out; batch != NULL; batch = batch->next)
        if (batch->assigned == assigned)
            batch->assigned = NULL;
    krc_drop_assigned(assigned);
}
