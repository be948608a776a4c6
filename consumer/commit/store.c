/*
 * Commits to the offset store in the background.  The data is copied, another thread writes it, and
 * the application's thread records the result.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "consumer/private.h"
#include "consumer/source/store_trace.h"

struct stored_partition {
    struct krc_assigned_partition *assigned;
    struct krc_topic_partition place;
    struct krc_history history; /* a copy of the partition's state, for the writing thread */
    struct krc_commit_position point;
    struct krc_commit_stamp stamp;
    bool settled;
};

struct krc_store_job {
    struct krc_store_job *next; /* the next commit in handle->store_jobs */
    krc *handle;                /* NULL if the consumer was closed */
    struct krc_store *store;
    const char *group;
    char cluster_id[64]; /* the cluster id to store, or "" if the store already has it */
    krc_committed_fn *done;
    void *arg;
    int64_t now_ms, took_ms;
    pthread_mutex_t mutex;
    pthread_cond_t over;
    bool is_over;
    bool is_noted; /* the commit's result was recorded in the partitions */
    int rc;
    krc_error error;
    size_t count;
    struct stored_partition partitions[];
};

/* ---- In the other thread -------------------------------------------------------------------- */

static int put_all(struct krc_store_job *job)
{
    KRC_TRY(krc_claim_cluster(job->store, job->group, job->cluster_id, &job->error));
    for (size_t i = 0; i < job->count; i++) {
        struct stored_partition *p = &job->partitions[i];
        KRC_TRY(krc_history_put(&p->history, job->store, job->group, &p->point, job->now_ms,
                                p->settled, &job->error));
    }
    return KRC_OK;
}

static void run(void *arg)
{
    struct krc_store_job *job = arg;
    int64_t began_ms = krc_monotonic_ms();
    int rc = krc_store_begin(job->store, &job->error);
    if (rc >= 0)
        rc = krc_store_end(job->store, put_all(job), &job->error);
    pthread_mutex_lock(&job->mutex);
    job->rc = rc;
    job->took_ms = krc_monotonic_ms() - began_ms;
    job->is_over = true;
    pthread_cond_signal(&job->over);
    pthread_mutex_unlock(&job->mutex);
}

/* ---- In the application's thread ------------------------------------------------------------ */

static void note_result(struct krc_store_job *job)
{
    if (job->is_noted)
        return;
    job->is_noted = true;
    if (job->handle != NULL && job->count > 0) {
        krc_trace_store_commit(job->handle->config, job->took_ms, job->rc, &job->error);
        krc_stats_count_store_commit(job->handle->config->stats, job->rc);
    }
    if (job->rc >= 0 && job->handle != NULL)
        job->handle->claims_cluster = false;
    for (size_t i = 0; job->rc >= 0 && i < job->count; i++) {
        struct stored_partition *p = &job->partitions[i];
        krc_trace_stored(p->assigned->krc->config, &p->place, p->point.offset);
        krc_history_committed(&p->assigned->history, &p->history, &p->point);
        int rc = krc_assigned_committed(p->assigned, p->stamp, p->point.offset, &job->error);
        if (rc < 0)
            job->rc = rc;
    }
}

static void free_job(struct krc_store_job *job)
{
    for (size_t i = 0; i < job->count; i++)
        krc_history_free(&job->partitions[i].history);
    pthread_mutex_destroy(&job->mutex);
    pthread_cond_destroy(&job->over);
    free(job);
}

static void unlink_job(krc *handle, const struct krc_store_job *job)
{
    struct krc_store_job **link = &handle->store_jobs;
    while (*link != job)
        link = &(*link)->next;
    *link = job->next;
}

/* A krc_close in the callback takes effect in the loop's next iteration (consumer/embedded.c). */
static void report(krc *handle, struct krc_store_job *job)
{
    bool was_in_callback = handle->in_callback;
    unlink_job(handle, job);
    note_result(job);
    job->error.code = job->rc < 0 ? job->rc : KRC_OK;
    if (job->rc >= 0 && krc_commits_to_group(handle))
        krc_mirror_to_group(handle);
    handle->in_callback = true;
    if (job->done != NULL)
        job->done(job->arg, &job->error);
    handle->in_callback = was_in_callback;
}

static void over(void *arg)
{
    struct krc_store_job *job = arg;
    if (job->handle != NULL)
        report(job->handle, job);
    free_job(job);
}

static void wait_for_jobs(krc *handle)
{
    for (struct krc_store_job *job = handle->store_jobs; job != NULL; job = job->next) {
        pthread_mutex_lock(&job->mutex);
        while (!job->is_over)
            pthread_cond_wait(&job->over, &job->mutex);
        pthread_mutex_unlock(&job->mutex);
        note_result(job);
    }
}

static void forget_jobs(krc *handle)
{
    wait_for_jobs(handle);
    for (struct krc_store_job *job = handle->store_jobs; job != NULL; job = job->next)
        job->handle = NULL;
    handle->store_jobs = NULL;
}

static const struct krc_store_job_ops ops = {wait_for_jobs, forget_jobs};

/* ---- Begin ---------------------------------------------------------------------------------- */

static int copy_partitions(krc *handle, enum krc_commit_scope scope, struct krc_store_job *job,
                           krc_error *error)
{
    for (struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        if (a->committing.mark.offset < 0)
            continue;
        struct stored_partition *p = &job->partitions[job->count];
        *p = (struct stored_partition){.assigned = a,
                                       .place = a->place,
                                       .point = krc_assigned_commit_position(a),
                                       .stamp = krc_assigned_stamp(a, scope),
                                       .settled = krc_assigned_settled(a)};
        KRC_TRY(krc_history_copy(&p->history, &a->history, &p->place, error));
        job->count++;
    }
    return KRC_OK;
}

static int check(krc *handle, krc_error *error)
{
    if (handle->store_jobs != NULL && !handle->store_jobs->is_noted)
        return krc_fail(error, KRC_E_BUSY, "a commit is in progress");
    if (handle->store == NULL || handle->is_attached || handle->client == NULL)
        return krc_fail(error, KRC_E_STATE,
                        "krc_commit_async needs a cluster, and offset.store.file or group.id");
    return krc_refuse_sink(handle, error);
}

int krc_store_job_begin(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                        krc_error *error)
{
    KRC_TRY(check(handle, error));
    size_t size = sizeof(struct krc_store_job) +
                  krc_choose_commits(handle, scope) * sizeof(struct stored_partition);
    struct krc_store_job *job = calloc(1, size);
    if (job == NULL)
        return krc_fail_nomem(error, size);
    *job = (struct krc_store_job){.handle = handle,
                                  .store = handle->store,
                                  .group = krc_store_group(handle->config),
                                  .done = done,
                                  .arg = arg,
                                  .now_ms = krc_now_ms()};
    if (handle->claims_cluster)
        snprintf(job->cluster_id, sizeof job->cluster_id, "%s", krc_cluster_name(handle));
    pthread_mutex_init(&job->mutex, NULL);
    pthread_cond_init(&job->over, NULL);
    int rc = copy_partitions(handle, scope, job, error);
    if (rc >= 0)
        rc = krc_loop_work(handle->client->loop, run, over, job, error);
    if (rc < 0) {
        free_job(job);
        return rc;
    }
    job->next = handle->store_jobs;
    handle->store_jobs = job;
    handle->store_job_ops = &ops;
    handle->last_scope = scope;
    return KRC_OK;
}
