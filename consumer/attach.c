/*
 * Lets a consumer keep its offsets in the application's own database.
 */
#include "consumer/private.h"
#include "store/rollbacks.h"

/* ---- Rollbacks by SQLite -------------------------------------------------------------------- */

/* Returns whether the application has finished or released records that are not committed. */
static bool has_left_records(const struct krc_work *work)
{
    int64_t committed = krc_work_committed_offset(work);
    for (const struct krc_delivery *d = work->current; d != NULL; d = d->next)
        if (d->holder == NULL && d->to > committed)
            return true;
    return work->offsets->acked.delivered > 0 &&
           krc_least(work->finished.in_order.to, work->offsets->acknowledged) > committed;
}

static void judge_batch(const struct krc_batch *batch, struct krc_rollbacks *rollbacks)
{
    if (batch->delivery == NULL || !krc_delivery_is_current(batch->delivery))
        return;
    const struct krc_assigned_partition *assigned = batch->assigned;
    bool is_of_read = batch == assigned->reading.batch;
    int64_t read_to = is_of_read ? krc_batch_next_offset(batch) : batch->item.to;
    if (read_to <= krc_work_committed_offset(&assigned->work))
        return;
    if (batch->item.records.left != batch->unwalked)
        rollbacks->results = KRC_RESULTS_UNDONE;
    else if (rollbacks->results == KRC_RESULTS_INTACT)
        rollbacks->results = KRC_RESULTS_IN_DOUBT;
}

/* A transaction can contain only the results of records that the application had got by then. */
static void judge_rollbacks(krc *handle)
{
    struct krc_rollbacks *rollbacks = &handle->rollbacks;
    unsigned count = krc_rollback_count(rollbacks->watch);
    if (count == rollbacks->judged)
        return;
    rollbacks->judged = count;
    for (const struct krc_batch *batch = handle->out; batch != NULL; batch = batch->next)
        judge_batch(batch, rollbacks);
    for (const struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed)
        if (has_left_records(&a->work))
            rollbacks->results = KRC_RESULTS_UNDONE;
}

static void stop_watching(krc *handle)
{
    krc_rollback_watch_close(handle->rollbacks.watch);
    handle->rollbacks = (struct krc_rollbacks){0};
}

static int watch_rollbacks(krc *handle, krc_error *error)
{
    struct krc_rollback_watch *watch;
    int has_replaced = krc_rollback_watch_open(&watch, handle->store, error);
    KRC_TRY(has_replaced);
    if (has_replaced) {
        krc_rollback_watch_close(watch);
        return krc_fail(
            error, KRC_E_STATE,
            "cannot attach a connection that has a rollback hook: krc needs that hook "
            "to notice when SQLite rolls back results, and has removed yours; set it "
            "after attaching, and call krc_rollback after each rollback that it reports");
    }
    handle->rollbacks = (struct krc_rollbacks){.judge = judge_rollbacks,
                                               .close = stop_watching,
                                               .watch = watch,
                                               .judged = krc_rollback_count(watch)};
    return KRC_OK;
}

/* ---- Attaching ------------------------------------------------------------------------------ */

static int attach(krc *handle, struct sqlite3 *db, krc_error *error)
{
    if (handle->store != NULL)
        return krc_fail(error, KRC_E_STATE,
                        "cannot attach a database: the consumer has an offset store already");
    if (handle->assigned_count > 0)
        return krc_fail(error, KRC_E_STATE,
                        "cannot attach a database after partitions were assigned: attach it first");
    if (handle->client != NULL && handle->client->cluster.member != NULL)
        return krc_fail(error, KRC_E_STATE, "cannot attach a database to a member of a group");
    if (krc_commits_at(handle, KRC_AT_TIMER))
        return krc_fail(error, KRC_E_STATE,
                        "cannot attach a database with enable.auto.commit: call krc_commit inside "
                        "your transactions");
    if (krc_is_staging(handle) || krc_is_committing(handle))
        return krc_fail(error, KRC_E_STATE,
                        "cannot attach a database after krc_begin_staging, or during a commit, "
                        "because those offsets go to the group: attach it first, and call "
                        "krc_commit inside your transactions");
    KRC_TRY(krc_store_attach(&handle->store, db, error));
    int rc = watch_rollbacks(handle, error);
    if (rc < 0) {
        krc_store_close(handle->store);
        handle->store = NULL;
        return rc;
    }
    handle->is_attached = true;
    KRC_TRACE(&handle->config->tracer, KRC_TRACE_STORE,
              "attached the application's database for group %s", krc_store_group(handle->config));
    krc_note_upgrade(handle);
    krc_commit_timer_start(handle); /* it warns if the application never commits */
    return KRC_OK;
}

int krc_store_sqlite_attach(krc *handle, struct sqlite3 *db, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(attach(handle, db, &why), &why, error);
}
