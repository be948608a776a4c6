/*
 * Begins and ends the partitions of a job.
 */
#include "replay/job.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/source/cluster_source.h"
#include "output/policy.h"
#include "replay/anchor_check.h"
#include "replay/reported.h"

int krc_job_open(struct krc_replay_job *job, struct krc_replay_run *run, size_t number,
                 krc_error *error)
{
    *job = (struct krc_replay_job){run, number, .worker = {&run->workers, krc_codecs_new()}};
    job->unpacker = krc_unpacker_new(&job->worker, (size_t)run->config->max_decompressed_bytes);
    if (job->worker.codecs == NULL || job->unpacker == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for decompression");
    return KRC_OK;
}

void krc_job_close(struct krc_replay_job *job)
{
    KRC_ASSERT(job->count == 0);
    for (struct krc_health *h; (h = job->health) != NULL; free(h))
        job->health = h->next;
    free(job->writers);
    krc_index_free(&job->begun);
    krc_index_free(&job->assigned_topics);
    krc_buffer_free(&job->scratch);
    krc_decoded_free(&job->decoded);
    krc_unpacker_free(job->unpacker);
    krc_codecs_free(job->worker.codecs);
}

/* ---- Ending partitions ----------------------------------------------------------------------- */

static enum krc_health_event event_of_end(const struct krc_partition_writer *writer, int rc)
{
    if (rc == KRC_E_FENCED && !writer->run->options->join)
        return KRC_HEALTH_ON_TAKEN;
    if (rc >= 0 || rc == KRC_E_INTERRUPTED || rc == KRC_E_FENCED)
        return KRC_HEALTH_ON_ENDED;
    return writer->tracker.offsets.state != KRC_FAILED && krc_run_retries(writer->run, rc)
               ? KRC_HEALTH_ON_UNWRITABLE
               : KRC_HEALTH_ON_BROKEN;
}

/* The next writer may find no commit, and the end of a log moves: it starts where this one did. */
static void leave_health(struct krc_partition_writer *writer,
                         const struct krc_replay_result *result)
{
    struct krc_health *h = writer->health;
    h->writer = NULL;
    h->place = writer->place;
    if (result->topic == NULL)
        return;
    h->result = *result;
    h->start = result->account.from;
}

/* Returns the failure, unless it is retried. */
static int conclude(struct krc_replay_job *job, struct krc_partition_writer *writer, int rc,
                    krc_error *error)
{
    struct krc_health *h = writer->health;
    struct krc_replay_result result;
    rc = krc_writer_finish(writer, rc, &result, error);
    if (h == NULL && rc == KRC_E_IO && job->run->state == KRC_RUN_GOES_ON &&
        KRC_OPTIONAL(job->run->protocol->postpone, job, writer, error) == 1)
        return KRC_OK;
    result.was_loss_reported = krc_losses_were_reported(job->run, &result);
    if (h != NULL)
        leave_health(writer, &result);
    if (h != NULL && rc == KRC_E_INTERRUPTED && writer->run->state == KRC_RUN_STOPPED &&
        result.topic != NULL)
        krc_run_note(
            writer->run, KRC_KIND_REMARK, &writer->place, 0, 0,
            "stopped before all fetched records were committed; the next run writes the rest");
    if (krc_health_step(h, event_of_end(writer, rc), error) == KRC_HEALTH_DO_back_off)
        return KRC_OK;
    if (rc < 0 && !krc_writer_fails_alone(writer, rc))
        krc_run_end(writer->run); /* the others would fail, too */
    if (!krc_health_is(h, KRC_HEALTH_GONE))
        krc_run_report_result(writer->run, h != NULL ? &h->result : &result);
    return rc;
}

/* KRC_E_FENCED: the caller must truncate the partition's output. */
static int end_writer(struct krc_replay_job *job, struct krc_partition_writer *writer, int rc,
                      krc_error *error)
{
    rc = conclude(job, writer, rc, error);
    job->writers[writer->at] = job->writers[--job->count];
    job->writers[writer->at]->at = writer->at;
    job->run->writers--;
    krc_writer_close(writer);
    if (rc == KRC_E_FENCED && job->run->options->join) /* no failure: another member goes on */
        krc_run_event(job->run, KRC_EVENT_FENCED, &writer->place, 0, 0, "%s", error->message);
    else if (rc < 0)
        krc_run_fail(job->run, rc, error);
    free(writer);
    return rc;
}

/* A group also revokes the partitions of a deleted topic. */
static bool is_revoked_early(const struct krc_partition_writer *writer, int rc)
{
    const struct krc_replay_run *run = writer->run;
    return run->options->join && !run->options->follow && run->state == KRC_RUN_GOES_ON &&
           rc >= 0 && !writer->is_given_up && writer->tracker.offsets.state != KRC_ENDED;
}

void krc_job_end(struct krc_replay_job *job, struct krc_partition_writer *writer, int rc,
                 krc_error *error)
{
    struct krc_topic_partition place = writer->place;
    if (is_revoked_early(writer, rc))
        krc_doubt_unassigned(&job->ending, writer->topic);
    if (end_writer(job, writer, rc, error) != KRC_E_FENCED)
        return;
    if ((rc = KRC_OPTIONAL(job->run->protocol->fenced, job, &place, error)) < 0)
        krc_run_fail(job->run, rc, error);
}

void krc_job_confirm(struct krc_replay_job *job, size_t waiting_max)
{
    if (job->run->protocol->confirm != NULL)
        job->run->protocol->confirm(job, waiting_max);
}

void krc_job_end_lost(struct krc_replay_job *job)
{
    krc_error error;
    while (job->count > 0)
        end_writer(job, job->writers[job->count - 1],
                   krc_fail(&error, KRC_E_FENCED,
                            "the group has assigned it to another member, which will write the "
                            "records that this member has not committed"),
                   &error);
    int rc = job->run->protocol->fenced(job, NULL, &error);
    if (rc < 0)
        krc_run_fail(job->run, rc, &error);
}

void krc_job_end_done(struct krc_replay_job *job)
{
    krc_error error = {0};
    krc_writers_commit(job->done, job->done_count, KRC_COMMIT_ASKED);
    for (size_t i = 0; i < job->done_count; i++)
        krc_job_end(job, job->done[i], KRC_OK, &error);
    job->done_count = 0;
}

/* A commit must not keep a stop waiting, and higher levels of compression take longer. */
bool krc_job_fills_commit(const struct krc_replay_job *job,
                          struct krc_partition_writer *const *writers, size_t count)
{
    const struct krc_output *out = &job->run->output;
    int64_t uncommitted = 0;
    for (size_t i = 0; i < count; i++)
        uncommitted += writers[i]->sink.uncommitted;
    return count >= job->run->writers_per_commit ||
           (out->kind.sink->is_in_store && uncommitted >= KRC_WAITING_ROWS_BYTES) ||
           uncommitted >= krc_least(out->commit_interval, out->config->commit_interval_bytes) /
                              out->options.compression_level;
}

/* A reset does not wait, so that the store numbers the resets in the same order in each run. */
void krc_job_end_soon(struct krc_replay_job *job, struct krc_partition_writer *writer)
{
    krc_error error = {0};
    if (job->run->protocol->confirm != NULL) {
        writer->is_done = true;
        krc_writer_commit_last(writer);
        return;
    }
    if (!krc_writer_shares_commits(writer)) {
        krc_job_end(job, writer, KRC_OK, &error);
        return;
    }
    writer->is_done = true;
    job->done[job->done_count++] = writer;
    if (writer->history.reset_count > 0 || krc_job_fills_commit(job, job->done, job->done_count))
        krc_job_end_done(job);
}

/* ---- Beginning partitions -------------------------------------------------------------------- */

static int admit_spelling(struct krc_replay_run *run, const char *topic, krc_error *error)
{
    pthread_mutex_lock(&run->mutex);
    int rc = krc_spellings_admit(&run->spellings, topic, error);
    pthread_mutex_unlock(&run->mutex);
    return rc;
}

struct krc_partition_writer *krc_job_add(struct krc_replay_job *job,
                                         const struct krc_topic_partition *place, int64_t start,
                                         int64_t until)
{
    krc_error error = {0};
    struct krc_partition_writer *writer = malloc(sizeof *writer);
    int rc = writer == NULL ? krc_fail_nomem(&error, sizeof *writer)
                            : KRC_GROW(job->writers, job->count, &error);
    if (rc >= 0)
        rc = admit_spelling(job->run, place->topic, &error);
    if (rc < 0) {
        free(writer);
        krc_run_fail(job->run, rc, &error);
        krc_run_end(job->run);
        return NULL;
    }
    *writer = (struct krc_partition_writer){
        .at = job->count++,
        .run = job->run,
        .unpacker = job->unpacker,
        .start = start,
        .until = until,
        .client = job->client,
        .place = *place,
        .sink = {.place = &writer->place, .worker = job->worker, .decoded = &job->decoded},
        .confirmed.offset = -1,
        .noted_offset = -1,
        .diverged = KRC_EVENT_NOTE};
    krc_history_init(&writer->history, &writer->place);
    job->run->writers++;
    return job->writers[writer->at] = writer;
}

static int64_t until_of(const struct krc_replay_run *run, int64_t until)
{
    return until == KRC_NO_END && !run->options->follow ? KRC_PRESENT_END : until;
}

static int attach_health(struct krc_replay_job *job, struct krc_topic *topic,
                         struct krc_partition_writer *writer, krc_error *error)
{
    uint64_t key = krc_partition_key(topic, writer->place.partition);
    struct krc_health *h = krc_index_find(&job->begun, key);
    if (h == NULL) {
        if ((h = malloc(sizeof *h)) == NULL)
            return krc_fail_nomem(error, sizeof *h);
        *h = (struct krc_health){.run = job->run, topic, writer->place, .next = job->health};
        job->health = h;
        KRC_TRY(krc_index_put(&job->begun, key, h, error));
        KRC_TRY(krc_stats_partition(job->run->config->stats, topic->name, h->place.partition,
                                    &h->stats, error));
    }
    if (h->state == KRC_HEALTH_CLOSED && krc_same_or_unknown(&h->place.topic_id, &topic->id))
        writer->start = h->start;
    h->start = writer->start;
    h->until = writer->until;
    h->writer = writer;
    writer->health = h;
    topic->is_wanted |= !job->run->options->join; /* so that metadata tells of its deletion */
    krc_health_step(h, KRC_HEALTH_ON_BEGUN, NULL);
    return KRC_OK;
}

void krc_job_begin(struct krc_replay_job *job, struct krc_topic *topic, int32_t partition,
                   int64_t start, int64_t until, const struct krc_joined *joined)
{
    struct krc_replay_run *run = job->run;
    struct krc_topic_partition place = {
        .topic = topic->name, .partition = partition, .topic_id = topic->id};
    struct krc_source *source;
    krc_error error = {0};
    struct krc_partition_writer *writer = krc_job_add(job, &place, start, until_of(run, until));
    if (writer == NULL)
        return;
    writer->topic = topic;
    writer->wrote_ms = krc_loop_now_ms();
    if (joined != NULL)
        writer->joined = *joined;
    writer->policy = (struct krc_partition_query){KRC_QUERY_CLEANUP, topic, .partition = partition};
    if (run->output.kind.target != NULL && topic->cleanup == KRC_CLEANUP_UNKNOWN)
        krc_query_ask(&job->client->cluster.queries, &writer->policy);
    int rc = run->options->follow ? attach_health(job, topic, writer, &error) : KRC_OK;
    if (run->options->join && !run->options->follow)
        rc = krc_index_put(&job->assigned_topics, topic->number, topic, &error);
    if (rc >= 0 && krc_policy_of(run->config)->keeps_anchors)
        rc = krc_writer_keep_anchors(writer, &error);
    if (rc >= 0)
        rc = krc_cluster_source_new(&source, &job->client->cluster, topic, partition, run->config,
                                    job->worker.codecs, writer, &error);
    if (rc >= 0 && writer->anchor != NULL)
        krc_source_check_anchors(source);
    if (rc >= 0 && writer->health != NULL)
        krc_source_pause_on_faults(source);
    if (rc >= 0)
        rc = krc_writer_begin(writer, source, &error);
    if (rc < 0)
        krc_job_end(job, writer, rc, &error);
}
