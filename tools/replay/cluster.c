/*
 * Replays a cluster. Each job has its own connections and a share of the partitions, and reads them
 * in turn as their records arrive.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "kafka/cluster/cluster.h"
#include "output/policy.h"
#include "replay/discovery.h"
#include "replay/left_out.h"
#include "replay/policy.h"

enum { QUIET_MS = 1000 }; /* following: commit after so long without data */
enum { LAST_COMMITS_MS = 15000 };

/* Empties the buffers once the records of one fetch are written, so that many partitions do not
 * hold much memory each. */
static int rotate(struct krc_replay_job *job, struct krc_partition_writer *writer, krc_error *error)
{
    krc_loop_run(job->client->loop, 0);
    return job->count > 1 ? krc_sink_free_buffers(&writer->sink, error) : KRC_OK;
}

/* The time of the loop's last turn is exact enough, and costs a small batch nothing. */
static void note_uncommitted(struct krc_partition_writer *writer)
{
    writer->taken.last_ms = writer->client->cluster.link.now_ms;
    if (writer->taken.first_ms == 0)
        writer->taken.first_ms = writer->taken.last_ms = krc_loop_now_ms();
}

/* Writes the next item of a partition; false: it has ended. */
static bool read_partition(struct krc_replay_job *job, struct krc_partition_fetch *fetch)
{
    struct krc_partition_writer *writer = fetch->owner;
    krc_error error;
    struct krc_item item;
    if (writer->is_done || krc_health_is(writer->health, KRC_HEALTH_PAUSED)) {
        krc_fetch_not_ready(fetch);
        return true;
    }
    int rc = krc_writer_next(writer, &job->scratch, &item, &error);
    if (rc >= 0 && item.type != KRC_ITEM_WAIT)
        writer->is_caught_up = item.type == KRC_ITEM_CAUGHT_UP;
    if (rc >= 0 && (item.type == KRC_ITEM_RECORDS || item.type == KRC_ITEM_PASSED)) {
        note_uncommitted(writer);
        if (item.batch.bytes != NULL && krc_fetch_rotate(fetch, item.batch.chunk))
            rc = rotate(job, writer, &error);
        else if (krc_loop_is_overdue(job->client->loop))
            krc_loop_run(job->client->loop, 0);
    }
    if (writer->taken.first_ms == 0 && krc_writer_has_uncommitted(writer))
        note_uncommitted(writer); /* a start or a reset; no record may follow */
    if (rc >= 0 && item.type == KRC_ITEM_WAIT)
        krc_fetch_not_ready(fetch);
    if (rc >= 0 && item.type != KRC_ITEM_END)
        return true;
    if (rc >= 0) {
        krc_doubt_end(&job->ending, writer->tracker.source, writer->tracker.offsets.position);
        krc_job_end_soon(job, writer);
    } else {
        krc_job_end(job, writer, rc, &error);
    }
    return false;
}

/* A new writer shows at once whether the bucket works again. */
static bool tries_bucket(const struct krc_partition_writer *writer)
{
    return krc_health_is(writer->health, KRC_HEALTH_UNCONFIRMED) && writer->is_caught_up &&
           writer->durability.submitted.commits == 0;
}

/* A commit to a group needs the right to read. */
static bool is_commit_denied(const struct krc_partition_writer *writer)
{
    return writer->run->protocol->admit != NULL && writer->health != NULL &&
           writer->health->setback.reported_code == KRC_E_REFUSED;
}

static bool has_waited_enough(const struct krc_partition_writer *writer, int64_t now_ms)
{
    return writer->taken.first_ms != 0 &&
           now_ms - writer->taken.first_ms >=
               krc_commit_period_ms(writer->run->output.commit_delay_ms);
}

/* A restore point needs all partitions, so it is only as new as the one that has committed longest ago. */
static void align_commits(struct krc_replay_job *job, int64_t now_ms)
{
    _Atomic bool *is_wanted = krc_supervisor_of(job->run->config)->wants_commit;
    if (is_wanted != NULL && atomic_exchange(is_wanted, false))
        job->run->all_due_ms = now_ms;
    for (size_t i = 0; i < job->count; i++)
        if (job->writers[i]->taken.first_ms >= job->run->all_due_ms &&
            has_waited_enough(job->writers[i], now_ms))
            job->run->all_due_ms = now_ms;
}

/* A pause is no reason to end a file. */
static bool is_due(const struct krc_partition_writer *writer, int64_t now_ms)
{
    const struct krc_output *out = &writer->run->output;
    bool ends_files = out->kind.sink->commit_ends_files && writer->sink.uncommitted > 0;
    bool is_quiet = now_ms - writer->taken.last_ms >= QUIET_MS;
    bool owes_first_point = krc_policy_of(writer->run->config)->commits_when_caught_up &&
                            writer->is_caught_up && !writer->durability.has_reached_end;
    return writer->taken.first_ms != 0 && !is_commit_denied(writer) &&
           ((is_quiet && !ends_files) || owes_first_point || tries_bucket(writer) ||
            krc_writer_has_lost_topic(writer) || has_waited_enough(writer, now_ms) ||
            writer->taken.first_ms < writer->run->all_due_ms);
}

static void commit_due_together(struct krc_replay_job *job, int64_t now_ms)
{
    struct krc_partition_writer *due[KRC_WRITERS_PER_COMMIT];
    size_t count = 0;
    for (size_t i = 0; i < job->count; i++) {
        if (!is_due(job->writers[i], now_ms) || !krc_writer_shares_commits(job->writers[i]))
            continue;
        due[count++] = job->writers[i];
        if (!krc_job_fills_commit(job, due, count))
            continue;
        krc_writers_commit(due, count, KRC_COMMIT_ASKED);
        count = 0;
        if (krc_run_is_stopped(job->run))
            return;
    }
    krc_writers_commit(due, count, KRC_COMMIT_ASKED);
}

/* Following, or in a group: commits partitions that have had no data for a while, or whose oldest
 * uncommitted record has waited long enough. */
static void commit_due(struct krc_replay_job *job, int64_t now_ms)
{
    if (!job->run->options->follow && !job->run->options->join)
        return;
    if (krc_policy_of(job->run->config)->commits_together)
        align_commits(job, now_ms);
    commit_due_together(job, now_ms);
    for (size_t i = 0; i < job->count; i++) {
        struct krc_partition_writer *writer = job->writers[i];
        krc_error error;
        if (!is_due(writer, now_ms) || krc_run_is_stopped(job->run))
            continue;
        writer->taken.first_ms = 0;
        int rc = krc_writer_commit(writer, &error);
        if (job->run->protocol->confirm != NULL && krc_loop_is_overdue(job->client->loop))
            krc_loop_run(job->client->loop, 0); /* heartbeats */
        if (rc < 0) {
            krc_job_end(job, writer, rc, &error);
            return;
        }
    }
}

/* A topic may become compacted while it is followed, also if it gets no records. */
static void follow_policies(struct krc_replay_job *job, int64_t now_ms)
{
    for (size_t i = 0; job->run->options->follow && i < job->count; i++) {
        struct krc_partition_writer *writer = job->writers[i];
        krc_writer_refresh_policy(writer, now_ms);
        if (writer->taken.first_ms == 0 && krc_writer_policy_has_changed(writer))
            note_uncommitted(writer);
    }
}

static void set_caught_up(struct krc_replay_job *job, bool is_caught_up)
{
    if (is_caught_up && !job->is_caught_up)
        job->run->caught_up_jobs++;
    else if (!is_caught_up && job->is_caught_up)
        job->run->caught_up_jobs--;
    job->is_caught_up = is_caught_up;
}

/* A run without partitions, such as a member that has none yet, has not caught up with anything. */
static void report_caught_up(struct krc_replay_job *job)
{
    struct krc_replay_run *run = job->run;
    size_t count = 0;
    for (size_t i = 0; krc_supervisor_of(run->config)->durable != NULL && i < job->count; i++)
        krc_writer_report_durable(job->writers[i]);
    if (run->config->caught_up == NULL)
        return;
    while (count < job->count && job->writers[count]->is_caught_up)
        count++;
    set_caught_up(job, count == job->count);
    pthread_mutex_lock(&run->mutex);
    run->config->caught_up(run->options->arg, run->caught_up_jobs == run->jobs &&
                                                  run->writers > 0 && run->closed == 0);
    pthread_mutex_unlock(&run->mutex);
}

static bool has_failed(struct krc_replay_run *run)
{
    pthread_mutex_lock(&run->mutex);
    bool failed = run->rc < 0;
    pthread_mutex_unlock(&run->mutex);
    return failed;
}

/* Whether the time at which the replay is to end has passed. */
static bool is_late(const krc_replay_options *options)
{
    return krc_until_is_time(options->follow_until) &&
           krc_now_ms() >= krc_until_time(options->follow_until);
}

/* With nothing left to read, new partitions may still be found.  But after a failure the run ends
 * with its last partition, so that the failure is seen. */
static bool is_over(struct krc_replay_job *job, bool was_late)
{
    struct krc_replay_run *run = job->run;
    if (job->has_given_up)
        return true;
    if (run->options->join)
        return run->state != KRC_RUN_GOES_ON || krc_job_has_read_all(job) ||
               krc_run_is_stopped(run);
    bool is_read = run->begun_jobs < run->jobs || run->writers > 0 || run->closed > 0;
    bool may_come = krc_run_looks_for_more(run) && !was_late;
    if (may_come && !is_read && has_failed(run))
        krc_run_end(run);
    return run->state != KRC_RUN_GOES_ON || (run->records_left <= 0 && run->rewrites == 0) ||
           (job->count == 0 && run->closed == 0 && !may_come) || krc_run_is_stopped(run);
}

/* The credentials worked at the start, so a following replay waits for new ones. */
static void check_cluster_access(struct krc_replay_job *job)
{
    enum { REFUSALS_APART_MS = 60000 };
    krc_error error;
    int rc = krc_client_check(job->client, &error);
    if (rc == KRC_E_MISMATCH && job->run->state != KRC_RUN_GOES_ON)
        return; /* another cluster has the address, and that was said */
    if (!job->run->options->follow || rc == KRC_E_MISMATCH) {
        for (size_t i = 0; rc < 0 && i < job->count; i++)
            job->writers[i]->is_given_up = true;
        krc_run_end_if_failed(job->run, rc, &error);
    } else if (rc < 0 && krc_loop_now_ms() >= job->refusal_ms) {
        job->refusal_ms = krc_loop_now_ms() + REFUSALS_APART_MS;
        krc_error_in(&error, "waiting for valid credentials");
        krc_run_note_kind(job->run, KRC_KIND_STALLED, "", error.message);
    }
}

/* Fetches wait while too many responses are held, so this releases them first. */
static void wait_for_records(struct krc_replay_job *job, int64_t until_ms)
{
    krc_unpacker_clear(job->unpacker);
    if (job->done_count > 0) {
        krc_job_end_done(job);
        return;
    }
    krc_loop_run(job->client->loop, until_ms);
    check_cluster_access(job);
    krc_job_judge_wait(job);
}

static void read_partitions(struct krc_replay_job *job)
{
    int64_t look_ms = 0;
    krc_error error;
    for (;;) {
        int64_t now_ms = krc_loop_now_ms();
        if (job->client->cluster.member != NULL)
            krc_run_end_if_failed(job->run, krc_job_follow_group(job, &error), &error);
        if (now_ms >= look_ms || job->count == 0) {
            krc_job_end_done(job);
            krc_job_confirm(job, SIZE_MAX);
            bool was_late = is_late(job->run->options);
            if (was_late && !job->has_given_up)
                krc_job_begin_last_partitions(job);
            if (is_over(job, was_late))
                return;
            krc_job_heal(job, now_ms);
            krc_job_end_done(job);
            follow_policies(job, now_ms);
            krc_run_end_if_failed(job->run, krc_job_watch_unread_topics(job, now_ms, &error),
                                  &error);
            commit_due(job, now_ms);
            krc_run_end_if_failed(job->run, krc_job_finish_idle_files(job, now_ms, &error), &error);
            krc_job_begin_new_partitions(job);
            report_caught_up(job);
            look_ms = now_ms + KRC_REPLAY_LOOK_MS;
        }
        struct krc_partition_fetch *fetch = krc_fetch_first_ready(&job->client->cluster.fetching);
        if (fetch == NULL || job->has_given_up)
            wait_for_records(job, look_ms);
        else if (!read_partition(job, fetch) && job->run->protocol->confirm == NULL &&
                 (job->done_count == 0 || job->run->state != KRC_RUN_GOES_ON))
            look_ms = 0;
    }
}

static bool is_left_to_next_run(const struct krc_partition_writer *w)
{
    return w->run->state == KRC_RUN_STOPPED && w->run->options->follow && w->rc >= 0 &&
           !krc_policy_of(w->run->config)->finishes_after_stop &&
           w->run->output.kind.sink->commit_ends_files && w->sink.uncommitted > 0 &&
           !krc_writer_may_hold_only_copy(w);
}

/* From the last one on, because a writer that ends leaves its place to the last.  A backlog
 * can take minutes to encode; what is not begun in time is left to the next run. */
static void end_partitions(struct krc_replay_job *job)
{
    int64_t late_ms = krc_loop_now_ms() + LAST_COMMITS_MS;
    for (size_t i = job->count; i > 0; i--) {
        struct krc_partition_writer *w = job->writers[i - 1];
        if (krc_loop_now_ms() >= late_ms && is_left_to_next_run(w))
            w->rc = krc_fail(&w->why, KRC_E_INTERRUPTED, "stopped before the last commit");
        krc_job_end_soon(job, w);
        krc_run_show_life(job->run);
    }
    krc_job_end_done(job);
    krc_job_confirm(job, 0);
    for (struct krc_health *h = job->health; h != NULL; h = h->next)
        krc_run_report_result(job->run, &h->result);
    krc_unpacker_clear(job->unpacker);
}

void krc_replay_cluster(struct krc_replay_job *job)
{
    struct krc_replay_run *run = job->run;
    krc_error error = {0};
    int rc = KRC_OK;
    if (job->number == 0)
        job->client = run->client;
    else
        rc = krc_replay_connect(run, &job->client, &error);
    krc_run_end_if_failed(run, rc, &error); /* without this job its share would be missing */
    if (rc >= 0) {
        job->opened_ms = job->swept_ms = krc_loop_now_ms();
        krc_ending_init(&job->ending, &job->client->cluster, run->config, krc_run_report, run);
        krc_job_begin_partitions(job);
        run->begun_jobs++;
        read_partitions(job);
        krc_job_forget_unread_topics(job);
        end_partitions(job);
        krc_job_judge_end(job);
        krc_discovery_close(&job->discovery);
        set_caught_up(job, true);
    }
    if (job->client != NULL && job->client->cluster.member != NULL)
        krc_job_leave_group(job);
    if (job->number > 0)
        krc_client_close(job->client);
}
