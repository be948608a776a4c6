/*
 * Moves partitions back to their stored offsets, for krc_rollback and for a seek to KRC_STORED.
 * Neither call reads the database, which may still be locked: a later poll does that.
 */
#include "consumer/private.h"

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
    return krc_assigned_open_at(assigned, origin->offset >= 0 ? origin->offset : origin->start,
                                error);
}

static int open_again(struct krc_assigned_partition *assigned, krc_error *error)
{
    const struct krc_reading_origin *origin = &assigned->origin;
    const struct krc_history *history = &assigned->history;
    bool has_commit = assigned->stored.found && history->stored_ms >= origin->rows_from_ms;
    KRC_TRY(has_commit ? krc_assigned_open_at(assigned, KRC_STORED, error)
                       : open_at_origin(assigned, error));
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

void krc_assigned_forget(struct krc_assigned_partition *assigned)
{
    krc *handle = assigned->krc;
    krc_commits_join_writer(handle);
    krc_assigned_end(assigned);
    krc_offsets_init(&assigned->tracker.offsets);
    krc_history_free(&assigned->history);
    krc_history_init(&assigned->history, &assigned->place);
    assigned->work.committed = -1;
    assigned->loaded = false;
    assigned->opening = 0;
    assigned->open_again = handle->store != NULL ? open_again : NULL;
    if (handle->is_attached)
        handle->cluster_checked = false; /* the row with the cluster's id may be gone, too */
}

static int roll_back_partition(struct krc_assigned_partition *assigned, krc_error *error)
{
    struct krc_reading_origin *origin = &assigned->origin;
    krc_assigned_locate_origin(assigned);
    if (assigned->opening != 0)
        origin->end = krc_assigned_known_end(assigned);
    krc_work_roll_back(&assigned->work);
    krc_assigned_forget(assigned);
    krc_assigned_changed(assigned);
    assigned->seeks++;
    assigned->start = KRC_STORED;
    /* The next commit stores the start offset, even if there is no poll before it. */
    assigned->has_target |= origin->offset >= 0;
    return krc_assigned_reopen(assigned, error);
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
