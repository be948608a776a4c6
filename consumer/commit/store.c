/*
 * Writes a commit to the offset store: its offsets, their accounts and their resets in one
 * transaction.  The writer works on copies, so it can run in the caller's thread or in a worker.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/thread.h"
#include "base/vec.h"
#include "consumer/commit/private.h"
#include "consumer/source/store_trace.h"
#include "store/host.h"

struct written_row {
    struct krc_topic_partition place;
    struct krc_history history;
    struct krc_commit_position point;
    int64_t time_ms;
    bool settled;
};

struct written_count {
    const char *topic;
    int32_t partitions;
};

/* All that a worker may use.  Until it is joined, the handle's thread reads only `is_over`. */
struct krc_store_write {
    struct krc_store *store;
    const char *path, *group;
    char cluster_id[64];   /* the cluster id to store, or "" if the store already has it */
    struct krc_loop *loop; /* the loop that the worker wakes; NULL if there is no worker */
    pthread_t worker;
    bool replaces_durable; /* the rows that this commit replaces can no longer be rolled back */
    atomic_bool is_over;
    int rc;
    krc_error *error;
    int64_t took_ms;
    struct written_count *topics;
    size_t topic_count;
    size_t count;
    struct written_row rows[];
};

/* ---- In either thread ----------------------------------------------------------------------- */

static bool is_empty(const struct krc_store_write *w)
{
    return w->count == 0 && w->topic_count == 0;
}

static int put_rows(struct krc_store_write *w)
{
    /* A replay may have taken over the offset store since krc_open. */
    KRC_TRY(krc_refuse_sink(w->store, w->path, w->error));
    KRC_TRY(krc_claim_cluster(w->store, w->group, w->cluster_id, w->error));
    for (struct written_row *row = w->rows; row < w->rows + w->count; row++)
        KRC_TRY(krc_history_put(&row->history, w->store, w->group, &row->point, row->time_ms,
                                row->settled, w->error));
    for (size_t i = 0; i < w->topic_count; i++)
        KRC_TRY(krc_store_put_partition_count(w->store, w->group, w->topics[i].topic,
                                              w->topics[i].partitions, w->error));
    return KRC_OK;
}

static void *write_rows(void *arg)
{
    struct krc_store_write *w = arg;
    int64_t began_ms = krc_monotonic_ms();
    if (!is_empty(w) && (w->rc = krc_store_begin(w->store, w->error)) >= 0)
        w->rc = krc_store_end(w->store, put_rows(w), w->error);
    w->took_ms = krc_monotonic_ms() - began_ms;
    atomic_store(&w->is_over, true);
    if (w->loop != NULL)
        krc_loop_wake(w->loop);
    return NULL;
}

/* ---- Before the write ----------------------------------------------------------------------- */

/*
 * Returns the commit time to store.  krc_rollback needs commits after a seek to have later times
 * than all commits before the seek, even within one millisecond, or if the clock was set back.
 */
static int64_t commit_time_ms(struct krc_assigned_partition *assigned, int64_t now_ms)
{
    struct krc_reading_origin *origin = &assigned->origin;
    if (!assigned->krc->is_attached)
        return now_ms;
    if (origin->rows_from_ms == KRC_NO_ROW)
        origin->rows_from_ms = krc_least(assigned->history.stored_ms, KRC_NO_ROW - 2) + 1;
    return krc_greatest(now_ms, origin->rows_from_ms);
}

static bool is_settled(const struct krc_assigned_partition *assigned)
{
    return assigned->state == KRC_ASSIGNED_OPEN ? krc_tracker_settled(&assigned->tracker)
                                                : assigned->settled;
}

static int copy_rows(struct krc_store_write *w, const struct krc_commit_job *job)
{
    int64_t now_ms = krc_now_ms();
    for (; w->count < job->count; w->count++) {
        const struct krc_chosen_offset *chosen = &job->offsets[w->count];
        struct krc_assigned_partition *a = chosen->assigned;
        struct written_row *row = &w->rows[w->count];
        row->place = a->place;
        row->point = (struct krc_commit_position){.topic_id = a->place.topic_id,
                                                  .offset = chosen->mark.offset,
                                                  .epoch = chosen->mark.epoch,
                                                  .epochs = a->tracker.offsets.epochs,
                                                  .account = chosen->mark.account,
                                                  .metadata = chosen->metadata};
        krc_epochs_truncate(&row->point.epochs, row->point.offset);
        row->time_ms = commit_time_ms(a, now_ms);
        row->settled = !krc_is_named(job->scope) && is_settled(a);
        KRC_TRY(krc_history_copy(&row->history, &a->history, &row->place, w->error));
    }
    return KRC_OK;
}

/*
 * Lists the topics whose number of partitions the store is missing.  A commit without offsets records
 * them only if it is not a timed one, and if the store has an offset of such a topic already.
 */
static int copy_counts(const krc *handle, struct krc_store_write *w,
                       const struct krc_commit_job *job)
{
    bool is_due = job->count > 0;
    if (!handle->has_counts_to_record ||
        !(is_due || job->scope == KRC_COMMIT_ALL || job->scope == KRC_COMMIT_POSITIONS))
        return KRC_OK;
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        const struct written_count *last =
            w->topic_count > 0 ? &w->topics[w->topic_count - 1] : NULL;
        if (a->count_to_record < 0)
            continue;
        is_due |= a->stored.found;
        if (last != NULL && last->topic == a->place.topic && last->partitions <= a->count_to_record)
            continue;
        KRC_TRY(KRC_GROW(w->topics, w->topic_count, w->error));
        w->topics[w->topic_count++] = (struct written_count){a->place.topic, a->count_to_record};
    }
    if (!is_due)
        w->topic_count = 0;
    return KRC_OK;
}

/* Refuses a transaction whose results are all in a file that SQLite commits apart from the offsets. */
static int check_second_file(krc *handle, krc_error *error)
{
    char name[64];
    if (!handle->is_attached)
        return KRC_OK;
    int rc = krc_store_find_second_file(krc_idle_store(handle), name, sizeof name, error);
    if (rc <= 0)
        return rc;
    rc = krc_fail(error, KRC_E_STATE,
                  "cannot commit: the transaction writes to the database \"%s\" from ATTACH, which "
                  "SQLite commits separately from the offsets (as it does in WAL mode), so a crash "
                  "could lose or repeat results; keep them in the main database, or use a rollback "
                  "journal for both files",
                  name);
    return krc_error_set_kind(KRC_KIND_NOT_ATOMIC, rc, error);
}

/*
 * Refuses to store the offsets of records whose results SQLite has rolled back.  Batches that were only
 * held at that time count as saved if the application has begun a new transaction.
 */
static int check_results(krc *handle, krc_error *error)
{
    struct krc_rollbacks *rollbacks = &handle->rollbacks;
    krc_judge_rollbacks(handle);
    if (rollbacks->results == KRC_RESULTS_IN_DOUBT)
        rollbacks->results = krc_store_in_transaction(krc_idle_store(handle)) ? KRC_RESULTS_INTACT
                                                                              : KRC_RESULTS_UNDONE;
    if (rollbacks->results == KRC_RESULTS_INTACT)
        return KRC_OK;
    return krc_fail(error, KRC_E_STATE,
                    "cannot commit: SQLite has rolled back a transaction after an error, such as "
                    "ON CONFLICT ROLLBACK or a full disk, so the results of uncommitted records "
                    "are gone; run ROLLBACK if a transaction is open, and call krc_rollback to get "
                    "these records again");
}

static void write_attached(krc *handle, struct krc_store_write *w)
{
    bool is_own = !krc_store_in_transaction(w->store);
    write_rows(w);
    if (is_own) { /* if SQLite has rolled this transaction back, it contained only offsets */
        krc_judge_rollbacks(handle);
        handle->rollbacks.results = KRC_RESULTS_INTACT;
    }
    /* Make krc_read poll before its next record, which no earlier rollback can have affected. */
    handle->reader.poll_ms = 0;
}

int krc_write_begin(krc *handle, struct krc_commit_job *job, enum krc_commit_manner manner)
{
    KRC_ASSERT(manner == KRC_IN_THIS_CALL || (!handle->is_attached && !krc_is_named(job->scope)));
    size_t size = sizeof(struct krc_store_write) + job->count * sizeof(struct written_row);
    KRC_TRY(check_results(handle, &job->result));
    if (job->count > 0)
        KRC_TRY(check_second_file(handle, &job->result));
    struct krc_store_write *w = job->write = calloc(1, size);
    if (w == NULL)
        return krc_fail_nomem(&job->result, size);
    w->store = krc_idle_store(handle);
    w->path = handle->config->store_file;
    w->group = krc_store_group(handle->config);
    w->error = &job->result;
    w->replaces_durable = krc_store_shows_durable(w->store);
    struct krc_cluster_here here = krc_handle_here(handle);
    if (handle->claims_cluster)
        snprintf(w->cluster_id, sizeof w->cluster_id, "%s", krc_cluster_id_here(&here));
    KRC_TRY(copy_rows(w, job));
    KRC_TRY(copy_counts(handle, w, job));
    krc_commit_job_step(krc_machine_of(handle), job, KRC_JOB_ON_WRITE);
    if (manner == KRC_IN_BACKGROUND) {
        w->loop = handle->client->loop;
        return krc_thread_start(&w->worker, write_rows, w, w->error);
    }
    if (handle->is_attached)
        write_attached(handle, w);
    else
        write_rows(w);
    return KRC_OK;
}

/* ---- After the write ------------------------------------------------------------------------ */

bool krc_write_is_over(const struct krc_commit_job *job)
{
    return atomic_load(&job->write->is_over);
}

/* No partition was opened during the write, because opening waits for the writer. */
static void end_counts(krc *handle)
{
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        a->count_to_record = -1;
    handle->has_counts_to_record = false;
    handle->recorded.topic = NULL;
}

int krc_write_end(krc *handle, struct krc_commit_job *job)
{
    struct krc_store_write *w = job->write;
    if (w->loop != NULL)
        pthread_join(w->worker, NULL);
    if (is_empty(w))
        return KRC_OK;
    krc_trace_store_commit(handle->config, w->took_ms, w->rc, w->error);
    krc_stats_count_store_commit(handle->config->stats, w->rc);
    KRC_TRY(w->rc);
    handle->claims_cluster = false;
    if (w->topic_count > 0)
        end_counts(handle);
    for (size_t i = 0; i < w->count; i++) {
        const struct written_row *row = &w->rows[i];
        struct krc_assigned_partition *assigned = job->offsets[i].assigned;
        krc_trace_stored(handle->config, &row->place, row->point.offset);
        if (w->replaces_durable)
            krc_origin_settle(&assigned->origin, &assigned->history);
        krc_history_committed(&assigned->history, &row->history, &row->point);
        KRC_TRY(krc_record_commit(&job->offsets[i], job->scope, w->error));
    }
    return KRC_OK;
}

void krc_write_free(struct krc_commit_job *job)
{
    for (size_t i = 0; job->write != NULL && i < job->write->count; i++)
        krc_history_free(&job->write->rows[i].history);
    if (job->write != NULL)
        free(job->write->topics);
    free(job->write);
    job->write = NULL;
}
