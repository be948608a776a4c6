/*
 * Drives the state machine of commits: begins jobs, waits for them, ends them, and calls their
 * callbacks.
 *
 * Only report_results calls callbacks, and only polls and krc_await_commits call it.  So a callback
 * never runs in the middle of another step, and may make any call.
 */
#include <stdlib.h>

#include "base/vec.h"
#include "consumer/commit/private.h"

/* ---- Ending --------------------------------------------------------------------------------- */

void krc_commit_job_drop(krc *handle, struct krc_commit_job *job)
{
    krc_commit_job_step(krc_machine_of(handle), job, KRC_JOB_ON_DROP);
    krc_write_free(job);
    krc_send_free(job);
    free(job->offsets);
    free(job->callers);
    free(job);
}

/* Adds the cure to KRC_E_FENCED if the application has taken too long for its last batch or flush. */
static void explain_fence(const krc *handle, int rc, krc_error *error)
{
    const struct krc_pace *pace = &handle->pace;
    if (rc != KRC_E_FENCED || pace->handed.records == 0 || krc_member_of(handle) == NULL)
        return;
    bool blames_flush = krc_pace_is_flush_slow(pace, krc_allowed_pause_ms(handle));
    int64_t took_ms = blames_flush ? pace->flush_ms : krc_loop_now_ms() - pace->polled_ms;
    bool is_late = took_ms >= handle->config->max_poll_interval_ms;
    if (took_ms < krc_allowed_pause_ms(handle))
        return;
    if (handle->reader.hooks != NULL)
        (void)krc_fail(error, rc, KRC_REVOKED_FIRST ", because a %s took %lld ms: %s",
                       blames_flush ? "flush" : "record", (long long)took_ms,
                       is_late ? "raise max.poll.interval.ms" : "set heartbeat.thread=true");
    else
        (void)krc_fail(error, rc,
                       KRC_REVOKED_FIRST ", because a batch of %lld records took %lld ms, which is "
                                         "longer than %s: set max.poll.records to get smaller "
                                         "batches, or raise that limit",
                       (long long)pace->handed.records, (long long)took_ms,
                       is_late ? "max.poll.interval.ms" : "session.timeout.ms");
}

/* Ends a job, and returns its result.  If `rc` is negative, job->result explains it. */
static int end_job(krc *handle, struct krc_commit_job *job, int rc, krc_error *error)
{
    explain_fence(handle, rc, &job->result);
    job->result.code = rc = krc_return(rc < 0 ? rc : KRC_OK, &job->result, error);
    if (job->send != NULL && job->count > 0 && job->scope != KRC_COMMIT_RENEWAL)
        krc_stats_count_group_commit(handle->config->stats, rc);
    if (job->scope == KRC_COMMIT_COPY)
        krc_mirror_sent(handle, job);
    if (job->caller_count == 0) {
        krc_commit_job_drop(handle, job);
        return rc;
    }
    krc_write_free(job);
    krc_send_free(job);
    krc_commit_job_step(krc_machine_of(handle), job, KRC_JOB_ON_END);
    return rc;
}

/* Calls the next callback of the oldest job that has ended.  Returns true if it was the last one. */
static bool call_back(krc *handle, struct krc_commit_job *job)
{
    struct krc_commit_caller caller = job->callers[job->called++];
    krc_error result = job->result;
    bool is_last = job->called == job->caller_count, was_in_callback = handle->in_callback;
    if (is_last)
        krc_commit_job_drop(handle, job);
    handle->in_callback = true;
    caller.done(caller.arg, &result);
    handle->in_callback = was_in_callback;
    return is_last;
}

/* Jobs that end inside these callbacks are left for the next call, so that this one returns. */
static void report_results(krc *handle)
{
    const struct krc_commit_machine *m = krc_machine_of(handle);
    for (size_t left = m->reporting_count;
         left > 0 && m->reporting != NULL && !handle->close_asked;)
        left -= call_back(handle, m->reporting);
}

/* Waits for a job that has begun, and ends it. */
static int await_job(krc *handle, struct krc_commit_job *job, krc_error *error)
{
    int rc;
    if (job->state == KRC_JOB_WRITING) {
        if ((rc = krc_write_end(handle, job)) >= 0 && handle->commits.mirror != NULL)
            krc_mirror_stored(handle, job);
        return end_job(handle, job, rc, error);
    }
    KRC_ASSERT(!handle->is_embedded);
    int64_t deadline_ms = krc_loop_now_ms() + handle->config->api_timeout_ms;
    while ((rc = krc_send_advance(handle, job)) == 0 &&
           (rc = krc_client_finish(handle->client, deadline_ms,
                                   "the group coordinator did not answer", &job->result)) >= 0)
        continue;
    return end_job(handle, job, rc, error);
}

/* Waits for the writer's job, if there is one. */
static void join_writer(krc *handle)
{
    struct krc_commit_job *job = krc_machine_of(handle)->writer;
    krc_error error;
    if (job == NULL)
        return;
    bool is_reported = job->caller_count > 0;
    if (await_job(handle, job, &error) < 0 && !is_reported)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
}

void krc_postpone_upkeep(krc *handle)
{
    struct krc_commit_job *job = krc_machine_of(handle)->sender;
    if (job == NULL || !krc_is_upkeep(job->scope))
        return;
    handle->commits.is_renewal_due |= job->scope == KRC_COMMIT_RENEWAL;
    handle->commits.are_positions_due |= job->scope == KRC_COMMIT_POSITIONS;
    krc_commit_job_drop(handle, job);
}

/* Waits for the sender's job, if there is one.  Returns an error only if the wait was cut short. */
static int join_sender(krc *handle, krc_error *error)
{
    struct krc_commit_job *job = krc_machine_of(handle)->sender;
    krc_error why;
    if (job != NULL && job->scope == KRC_COMMIT_RENEWAL && job->state == KRC_JOB_CHECKING) {
        krc_postpone_upkeep(handle); /* it has sent nothing yet */
        return KRC_OK;
    }
    int rc = job != NULL ? await_job(handle, job, &why) : KRC_OK;
    return rc == KRC_E_TIMEOUT || rc == KRC_E_INTERRUPTED ? krc_return(rc, &why, error) : KRC_OK;
}

/*
 * Ends the sender's job if it has a result, or if its deadline has passed.  That is judged by the
 * time of the loop's last run, because a response that has arrived since then is still unread.
 */
static void poll_sender(krc *handle, struct krc_commit_job *job)
{
    int64_t timeout_ms = handle->config->api_timeout_ms;
    int rc = krc_send_advance(handle, job);
    if (job->deadline_ms == 0)
        job->deadline_ms = krc_loop_now_ms() + timeout_ms;
    if (rc == 0 && handle->client->cluster.link.now_ms >= job->deadline_ms)
        rc = krc_fail(&job->result, KRC_E_TIMEOUT,
                      "the group coordinator did not accept a commit within %lld ms "
                      "(default.api.timeout.ms)",
                      (long long)timeout_ms);
    if (rc < 0 && job->scope != KRC_COMMIT_COPY && !krc_is_upkeep(job->scope))
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", job->result.message);
    if (rc != 0)
        end_job(handle, job, rc, NULL);
}

/* ---- Beginning ------------------------------------------------------------------------------ */

/* Chooses the job's offsets, and hands it to the writer or the sender. */
static int start_job(krc *handle, struct krc_commit_job *job, enum krc_commit_manner manner)
{
    KRC_ASSERT(krc_running_job(krc_machine_of(handle)) == NULL);
    KRC_TRY(krc_check_saved(&handle->reader, &job->result));
    if (handle->store != NULL && krc_commits_to_group(handle))
        KRC_TRY(krc_mirror_prepare(handle, &job->result));
    if (!krc_is_named(job->scope) && !krc_is_upkeep(job->scope))
        KRC_TRY(krc_choose_offsets(handle, job, &job->result));
    if (handle->store == NULL)
        return krc_send_begin(handle, job);
    return krc_write_begin(handle, job, job->count > 0 ? manner : KRC_IN_THIS_CALL);
}

int krc_commit_job_begin(krc *handle, struct krc_commit_job *job, krc_error *error)
{
    int rc = start_job(handle, job, KRC_IN_BACKGROUND);
    explain_fence(handle, rc, &job->result);
    if (krc_return(rc, &job->result, error) < 0)
        krc_commit_job_drop(handle, job);
    else if (job->count == 0 && !krc_is_asked_for(job->scope))
        end_job(handle, job, KRC_OK, NULL); /* so that it is in nobody's way */
    return rc;
}

static int check_destination(const krc *handle, krc_error *error)
{
    if (!krc_has_offsets(handle))
        return krc_fail(
            error, KRC_E_STATE,
            "nothing to commit to: set offset.store.file, or set group.id and bootstrap.servers");
    if (handle->store == NULL && handle->is_embedded)
        return krc_fail(error, KRC_E_STATE,
                        "an embedded consumer cannot wait for the group coordinator: use "
                        "krc_commit_async");
    return KRC_OK;
}

int krc_commit_job_run(krc *handle, struct krc_commit_job *job, krc_error *error)
{
    join_writer(handle);
    int rc = check_destination(handle, &job->result);
    if (rc >= 0)
        rc = start_job(handle, job, KRC_IN_THIS_CALL);
    KRC_TRY(rc < 0 ? end_job(handle, job, rc, error) : await_job(handle, job, error));
    krc_copy_to_group(handle);
    return KRC_OK;
}

/* ---- The queue ------------------------------------------------------------------------------ */

static uint64_t losses_of(const krc *handle)
{
    const struct krc_membership *member = krc_member_of(handle);
    return member != NULL ? member->losses : 0;
}

void krc_commit_job_defer(krc *handle, struct krc_commit_job *job)
{
    job->losses = losses_of(handle);
    job->deadline_ms = krc_loop_now_ms() + handle->config->api_timeout_ms;
    krc_commit_job_step(krc_machine_of(handle), job, KRC_JOB_ON_DEFER);
}

/* Returns 1 if the queued job can begin, 0 if it must wait for a seek, or an error. */
static int check_queued(krc *handle, struct krc_commit_job *job)
{
    if (job->losses != losses_of(handle))
        return krc_fail(&job->result, KRC_E_FENCED, KRC_REVOKED_FIRST);
    int rc = handle->close_asked ? 1 : krc_locate_seeks(handle, &job->result);
    if (rc == 0 && handle->client->cluster.link.now_ms >= job->deadline_ms)
        return krc_fail(&job->result, KRC_E_TIMEOUT,
                        "nothing was committed: the target of a seek was not found within "
                        "default.api.timeout.ms");
    return rc;
}

static void resume_queued(krc *handle, enum krc_commit_manner manner)
{
    struct krc_commit_job *job = krc_machine_of(handle)->queued;
    int rc = job != NULL ? check_queued(handle, job) : 0;
    if (rc == 0)
        return;
    krc_commit_job_step(krc_machine_of(handle), job, KRC_JOB_ON_RESUME);
    if (rc < 0 || (rc = start_job(handle, job, manner)) < 0)
        end_job(handle, job, rc, NULL);
}

/* ---- Waiting -------------------------------------------------------------------------------- */

enum waiting { QUIETLY, WITH_CALLBACKS };

static int await_running(krc *handle, enum waiting waiting, krc_error *error)
{
    join_writer(handle);
    int rc = handle->store == NULL ? join_sender(handle, error) : KRC_OK;
    if (waiting == WITH_CALLBACKS)
        report_results(handle);
    return rc;
}

/* While this function waits, callbacks can only queue further commits. */
static int await_requested(krc *handle, enum waiting waiting, krc_error *error)
{
    struct krc_commit_machine *m = krc_machine_of(handle);
    m->waiters++;
    int rc = await_running(handle, waiting, error);
    if (rc >= 0 && m->queued != NULL) {
        if (!handle->is_embedded && !handle->in_callback && !handle->close_asked)
            (void)!krc_await_seeks(handle, NULL); /* the queued callbacks get the error */
        resume_queued(handle, KRC_IN_THIS_CALL);
        rc = await_running(handle, waiting, error);
    }
    m->waiters--;
    KRC_ASSERT(krc_running_job(m) == NULL);
    return rc;
}

void krc_commits_flush_store(krc *handle)
{
    if (handle->store != NULL)
        await_requested(handle, QUIETLY, NULL);
}

/* Callbacks run only in calls that also run the event loop, which a store by itself does not need. */
int krc_await_commits(krc *handle, krc_error *error)
{
    if (krc_commits_to_group(handle) && !handle->is_embedded)
        return await_requested(handle, WITH_CALLBACKS, error);
    krc_commits_flush_store(handle);
    return KRC_OK;
}

int krc_await_upkeep(krc *handle, krc_error *error)
{
    const struct krc_commit_job *job = krc_machine_of(handle)->sender;
    bool is_sent = job != NULL && krc_is_upkeep(job->scope) && job->state == KRC_JOB_SENDING;
    return is_sent && !handle->is_embedded && !handle->in_callback ? join_sender(handle, error)
                                                                   : KRC_OK;
}

/* ---- Copies to the group -------------------------------------------------------------------- */

/* Begins a copy if the sender is free, and the group lacks offsets that are due by `time_ms`. */
static void begin_copy(krc *handle, int64_t time_ms)
{
    struct krc_commit_job *job = NULL;
    krc_error error;
    if (krc_machine_of(handle)->sender != NULL || krc_mirror_due_ms(handle) > time_ms)
        return;
    if (krc_commit_job_new(handle, KRC_COMMIT_COPY, NULL, NULL, &job, &error) < 0) {
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
        return;
    }
    int rc = krc_mirror_choose(handle, job, &job->result);
    if (rc < 0 || job->count == 0 || (rc = krc_send_begin(handle, job)) < 0)
        end_job(handle, job, rc, NULL);
}

int krc_follow_store(krc *handle, krc_error *error)
{
    KRC_TRY(krc_mirror_read_back(handle, error));
    begin_copy(handle, handle->client->cluster.link.now_ms);
    return KRC_OK;
}

/* Waiting for a broker inside the application's transaction would keep its database locked. */
void krc_copy_to_group(krc *handle)
{
    if (handle->commits.mirror == NULL)
        return;
    bool is_inside = krc_store_in_transaction(krc_idle_store(handle));
    bool waits = !is_inside && !handle->is_embedded;
    if (!is_inside)
        (void)!krc_mirror_read_back(handle, NULL); /* it fails only inside a transaction */
    if (waits && join_sender(handle, NULL) < 0)
        return;
    begin_copy(handle, INT64_MAX - 1); /* without the pause after a failure */
    if (waits)
        join_sender(handle, NULL);
}

/* ---- Polls and closing ---------------------------------------------------------------------- */

bool krc_has_commit_result(const krc *handle)
{
    const struct krc_commit_machine *m = &handle->commits.machine;
    return m->reporting != NULL || (m->writer != NULL && krc_write_is_over(m->writer)) ||
           (m->sender != NULL && krc_send_is_over(m->sender));
}

void krc_advance_commit_jobs(krc *handle)
{
    const struct krc_commit_machine *m = krc_machine_of(handle);
    if (m->writer != NULL && krc_write_is_over(m->writer))
        join_writer(handle);
    if (m->sender != NULL)
        poll_sender(handle, m->sender);
    if (handle->commits.mirror != NULL)
        begin_copy(handle, handle->client->cluster.link.now_ms);
    report_results(handle);
    if (krc_commit_job_may_begin(m) && !handle->close_asked)
        resume_queued(handle, KRC_IN_BACKGROUND);
}

bool krc_commits_linger(krc *handle)
{
    const struct krc_commit_machine *m = krc_machine_of(handle);
    if (handle->commits.mirror == NULL)
        return false;
    if (handle->is_embedded)
        krc_advance_commit_jobs(handle);
    if (m->sender != NULL && handle->is_embedded &&
        krc_loop_now_ms() < handle->client->cluster.alarm_ms)
        return true;
    if (m->sender != NULL)
        krc_commit_job_drop(handle, m->sender);
    krc_mirror_free(handle);
    return false;
}

void krc_close_commit_jobs(krc *handle)
{
    const struct krc_commit_machine *m = krc_machine_of(handle);
    krc_commits_flush_store(handle);
    if (handle->commits.mirror != NULL) {
        krc_limit_closing(handle);
        handle->client->cluster.alarm_ms = handle->client->call_ends_ms;
        krc_copy_to_group(handle);
    } else if (m->sender != NULL) {
        krc_commit_job_drop(handle, m->sender);
    }
    if (m->queued != NULL)
        krc_commit_job_drop(handle, m->queued);
    while (m->reporting != NULL)
        krc_commit_job_drop(handle, m->reporting);
}

/* ---- New jobs ------------------------------------------------------------------------------- */

int krc_commit_job_add_caller(struct krc_commit_job *job, krc_committed_fn *done, void *arg,
                              krc_error *error)
{
    if (done == NULL)
        return KRC_OK;
    KRC_TRY(KRC_GROW(job->callers, job->caller_count, error));
    job->callers[job->caller_count++] = (struct krc_commit_caller){done, arg};
    return KRC_OK;
}

int krc_commit_job_new(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                       struct krc_commit_job **out, krc_error *error)
{
    struct krc_commit_job *job = calloc(1, sizeof *job);
    if (job == NULL || krc_commit_job_add_caller(job, done, arg, NULL) < 0) {
        free(job);
        return krc_fail_nomem(error, sizeof *job);
    }
    job->scope = scope;
    handle->commits.has_had_job = true;
    handle->commits.join_writer = join_writer;
    if (!handle->commits.has_committed && !krc_is_upkeep(scope))
        handle->commits.has_committed = handle->commits.is_renewal_due = true;
    *out = job;
    return KRC_OK;
}

int krc_commit_now(krc *handle, enum krc_commit_scope scope, krc_error *error)
{
    struct krc_commit_job *job;
    KRC_TRY(krc_commit_job_new(handle, scope, NULL, NULL, &job, error));
    return krc_commit_job_run(handle, job, error);
}

int krc_commit_begin(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                     krc_error *error)
{
    struct krc_commit_job *job;
    KRC_TRY(krc_commit_job_new(handle, scope, done, arg, &job, error));
    return krc_commit_job_begin(handle, job, error);
}
