/*
 * Moves partitions back to their stored offsets, for krc_rollback and for a seek to KRC_STORED.
 * Neither call reads the database, which may still be locked: a later poll does that.
 */
#include <stdio.h>

#include "consumer/private.h"
#include "consumer/source/cluster_source.h"

/*
 * What a rollback has taken from a partition whose source it has left open.  If the row shows that
 * the rollback has cost the partition no record, it continues with the data that it has fetched.
 */
struct krc_suspended {
    struct krc_offsets offsets;
    struct krc_uuid topic_id;
    struct krc_account base; /* the history's earlier account */
    int32_t history;
    uint64_t opening;
};

/* ---- When the row has been read again -------------------------------------------------------- */

/*
 * Restores the resets from before the seek, because reading from the origin will not repeat them.
 */
static int restore_unsaved(struct krc_assigned_partition *assigned, krc_error *error)
{
    struct krc_history *history = &assigned->history, copy;
    KRC_TRY(krc_history_copy(&copy, assigned->origin.unsaved, &assigned->place, error));
    krc_history_free(history);
    history->resets = copy.resets;
    history->reset_count = copy.reset_count;
    while (history->number < copy.number)
        krc_history_begin(history);
    return KRC_OK;
}

/*
 * Opens the partition at the offset where its assignment or last seek began.  The topic id from
 * that time is passed on, so that a recreated topic is detected.
 */
static int open_at_origin(struct krc_assigned_partition *assigned, krc_error *error)
{
    const struct krc_reading_origin *origin = &assigned->origin;
    if (origin->offset >= 0)
        assigned->place.topic_id = origin->topic_id;
    if (assigned->history.number == assigned->history.stored_history &&
        krc_uuid_differs(&assigned->stored.topic_id, &assigned->place.topic_id))
        krc_history_begin(&assigned->history);
    if (origin->unsaved != NULL)
        KRC_TRY(restore_unsaved(assigned, error));
    if (origin->sought != NULL)
        return origin->open_sought(assigned, error);
    return krc_assigned_open_at(assigned, origin->offset >= 0 ? origin->offset : origin->start,
                                error);
}

/* Returns whether only markers and aborted records lie between the offset that the partition must
 * return to and its position before the rollback. */
static bool may_resume(const struct krc_assigned_partition *assigned, bool has_commit)
{
    const struct krc_reading_origin *origin = &assigned->origin;
    const struct krc_offsets *o = &assigned->suspended->offsets;
    int64_t offset = has_commit ? assigned->stored.offset : origin->offset;
    bool are_resets_stored = has_commit ? origin->reset.newest <= offset
                                        : origin->reset.history == 0 && origin->unsaved == NULL;
    return are_resets_stored && assigned->suspended->history == assigned->history.number &&
           o->delivered_to <= offset && offset <= o->position &&
           (offset == o->position || o->account.lost + o->account.skipped == 0);
}

static void resume(struct krc_assigned_partition *assigned, bool has_commit)
{
    struct krc_suspended *before = assigned->suspended;
    krc_work_resume(&assigned->work, &before->offsets, has_commit ? assigned->stored.offset : -1);
    assigned->place.topic_id = before->topic_id;
    assigned->history.base = before->base;
    assigned->opening = before->opening;
    assigned->state = KRC_ASSIGNED_OPEN;
    assigned->suspended = NULL;
    free(before);
    assigned->tracker.reported_end = -1;
    krc_assigned_pause(assigned, assigned->paused);
    krc_cluster_source_continue(assigned->tracker.source);
}

static void note_passed(const struct krc_assigned_partition *assigned, struct krc_interval passed)
{
    struct krc_event event = krc_note_event(KRC_KIND_PASSED_OVER, assigned->place.topic, "");
    event.partition = assigned->place.partition;
    event.from = passed.from;
    event.to = passed.to;
    snprintf(event.message, sizeof event.message,
             "the rollback keeps a seek, so offsets %lld to %lld are not delivered again, although "
             "they were never finished: if your transaction had saved them, seek back, and in "
             "future finish saved records before you seek",
             (long long)passed.from, (long long)passed.to - 1);
    krc_push_event(assigned->krc, &event);
}

static void note_undone(const struct krc_assigned_partition *assigned)
{
    struct krc_event event = krc_note_event(KRC_KIND_OTHER_START, assigned->place.topic,
                                            "the rollback undoes a seek, because records before "
                                            "its target were finished and are no longer "
                                            "saved, so the records that it skipped are delivered "
                                            "again: to skip a record for good, finish it "
                                            "without saving it");
    event.partition = assigned->place.partition;
    krc_push_event(assigned->krc, &event);
}

/* After a seek to KRC_STORED, a row may be one of the open transaction, so it proves nothing. */
static void judge_seeks(struct krc_assigned_partition *assigned)
{
    struct krc_reading_origin *origin = &assigned->origin;
    bool is_rolled_back = origin->is_rolled_back;
    bool is_undone = (is_rolled_back || !assigned->stored.found) &&
                     krc_origin_undo_seeks(origin, &assigned->history);
    if (is_undone)
        krc_assigned_end_suspension(assigned);
    if (!is_rolled_back)
        return;
    if (is_undone)
        note_undone(assigned);
    struct krc_interval passed = krc_origin_passed(origin, &assigned->history);
    if (passed.from < passed.to)
        note_passed(assigned, passed);
    krc_origin_forget_earlier(origin);
    origin->is_rolled_back = false;
}

static int open_again(struct krc_assigned_partition *assigned, krc_error *error)
{
    const struct krc_reading_origin *origin = &assigned->origin;
    const struct krc_history *history = &assigned->history;
    judge_seeks(assigned);
    bool has_commit =
        origin->follows_row ? assigned->stored.found : krc_origin_has_row(origin, history);
    if (assigned->suspended != NULL && may_resume(assigned, has_commit)) {
        resume(assigned, has_commit);
        return KRC_OK;
    }
    KRC_TRY(has_commit ? krc_assigned_open_at(assigned, KRC_STORED, error)
                       : open_at_origin(assigned, error));
    if (assigned->state != KRC_ASSIGNED_OPEN)
        return KRC_OK; /* a checkpoint waits for newer metadata */
    krc_assigned_keep_end(assigned, origin->end);
    assigned->tracker.earlier_reset = origin->reset;
    /* The reset that began this history has survived the rollback, so it will not recur. */
    if (history->number >= origin->reset.history)
        assigned->tracker.earlier_reset.start = -1;
    return KRC_OK;
}

/* ---- At once --------------------------------------------------------------------------------- */

void krc_assigned_locate_origin(struct krc_assigned_partition *assigned)
{
    if (assigned->opening == 0)
        return;
    struct krc_commit_position reached = krc_tracker_point(&assigned->tracker);
    krc_origin_locate(&assigned->origin, &assigned->tracker, &reached);
}

void krc_assigned_sum_up(struct krc_assigned_partition *assigned)
{
    struct krc_reading_origin *origin = &assigned->origin;
    const struct krc_work *work = &assigned->work;
    if (origin->is_rolled_back)
        return;
    krc_assigned_locate_origin(assigned);
    if (assigned->opening != 0)
        origin->end = krc_assigned_known_end(assigned);
    origin->finished = work->finished;
    origin->unfinished = (struct krc_interval){0};
    if (work->current != NULL)
        krc_interval_add(&origin->unfinished, work->current->unfinished,
                         work->offsets->delivered_to);
    krc_interval_add(&origin->unfinished, krc_greatest(work->retried.from, work->offsets->position),
                     work->retried.to);
}

static void forget_row(struct krc_assigned_partition *assigned)
{
    krc *handle = assigned->krc;
    krc_offsets_init(&assigned->tracker.offsets);
    krc_history_free(&assigned->history);
    krc_history_init(&assigned->history, &assigned->place);
    assigned->work.committed = -1;
    assigned->loaded = false;
    assigned->opening = 0;
    assigned->open_again = handle->store != NULL ? open_again : NULL;
    handle->recorded.topic = NULL;
    if (handle->is_attached)
        handle->cluster_checked = false; /* the row with the cluster's id may be gone, too */
}

void krc_assigned_forget(struct krc_assigned_partition *assigned)
{
    krc_commits_join_writer(assigned->krc);
    krc_assigned_end(assigned);
    forget_row(assigned);
}

/* Returns whether the partition has no unfinished batch, and is neither in a retry nor in a reset. */
static bool may_suspend(const struct krc_assigned_partition *assigned)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    bool is_starting = o->position < 0 && o->state == KRC_LOCATING;
    return assigned->state == KRC_ASSIGNED_OPEN && assigned->topic != NULL &&
           (o->state == KRC_FETCHING || o->state == KRC_VALIDATING || is_starting) &&
           assigned->work.current == NULL && assigned->work.base.from < 0 &&
           assigned->history.reset_count == 0;
}

/* Without memory, the partition is simply opened again. */
static void suspend(struct krc_assigned_partition *assigned)
{
    const struct krc_source *source = assigned->tracker.source;
    if ((assigned->suspended = malloc(sizeof *assigned->suspended)) == NULL)
        return;
    *assigned->suspended = (struct krc_suspended){.offsets = assigned->tracker.offsets,
                                                  .topic_id = assigned->place.topic_id,
                                                  .base = assigned->history.base,
                                                  .history = assigned->history.number,
                                                  .opening = assigned->opening};
    source->ops->log_offsets(source, &assigned->log_offsets);
    assigned->state = KRC_ASSIGNED_WAITING;
    assigned->krc->seen_generation = 0;
}

static int roll_back_partition(struct krc_assigned_partition *assigned, krc_error *error)
{
    krc_assigned_sum_up(assigned);
    assigned->origin.is_rolled_back = true;
    if (may_suspend(assigned))
        suspend(assigned);
    if (assigned->suspended == NULL)
        krc_assigned_end(assigned);
    krc_work_roll_back(&assigned->work);
    forget_row(assigned);
    krc_assigned_changed(assigned);
    assigned->seeks++;
    assigned->start = KRC_STORED;
    /* The next commit stores the start offset, even if there is no poll before it. */
    assigned->has_target |= assigned->origin.offset >= 0;
    return assigned->suspended != NULL ? KRC_OK : krc_assigned_reopen(assigned, error);
}

/* Applies the calls of krc_done so far, but not those of krc_retry, which might read the database. */
static void count_returned(krc *handle)
{
    for (krc_batch *batch = atomic_load(&handle->returned); batch; batch = batch->next_returned)
        if (!batch->has_failed && batch->assigned != NULL)
            batch->take_back(batch);
}

static int roll_back(krc *handle, krc_error *error)
{
    if (!handle->is_attached)
        return krc_fail(error, KRC_E_STATE,
                        "cannot roll back: no database is attached; call krc_store_sqlite_attach "
                        "first, or read records again with krc_retry or krc_seek");
    if (krc_store_in_transaction(handle->store))
        return krc_fail(error, KRC_E_STATE,
                        "cannot roll back while the database has an open transaction: run ROLLBACK "
                        "first");
    KRC_TRACE(&handle->config->tracer, KRC_TRACE_STORE,
              "rollback: each partition returns to its last durable commit");
    count_returned(handle);
    krc_judge_rollbacks(handle);
    handle->rollbacks.results = KRC_RESULTS_INTACT;
    if (handle->reader.hooks != NULL)
        handle->reader.hooks->before_rollback(handle);
    for (struct krc_batch *batch = handle->out; batch != NULL; batch = batch->next)
        batch->retried_from = KRC_ROLLED_BACK;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        KRC_TRY(roll_back_partition(a, error));
    if (handle->client != NULL)
        krc_loop_wake(handle->client->loop);
    return KRC_OK;
}

int krc_rollback(krc *handle, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(roll_back(handle, &why), &why, error);
}
