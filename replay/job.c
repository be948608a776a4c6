/*
 * Begins and ends the partitions of a job.
 */
#include "replay/job.h"

#include <stdlib.h>

#include "base/vec.h"
#include "consumer/source/cluster_source.h"
#include "replay/pending.h"

int krc_job_open(struct krc_replay_job *job, struct krc_replay_run *run, size_t number,
                 krc_error *error)
{
    *job = (struct krc_replay_job){.run = run,
                                   .number = number,
                                   .worker = {&run->workers, krc_codecs_new()},
                                   .sinks = run->sinks};
    job->sinks.compression.worker = job->worker;
    job->sinks.decoded = &job->decoded;
    job->unpacker = krc_unpacker_new(&job->worker, (size_t)run->config->max_decompressed_bytes);
    if (job->worker.codecs == NULL || job->unpacker == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for decompression");
    return KRC_OK;
}

void krc_job_close(struct krc_replay_job *job)
{
    KRC_ASSERT(job->count == 0);
    free(job->writers);
    krc_index_free(&job->begun);
    krc_buffer_free(&job->scratch);
    krc_decoded_free(&job->decoded);
    krc_unpacker_free(job->unpacker);
    krc_codecs_free(job->worker.codecs);
}

/* ---- Ending partitions ----------------------------------------------------------------------- */

/* The group has assigned the partition to another member, which is not a failure: that one goes
 * on from the committed offset, and uncommitted output is cut here. */
static int cut_for_owner(struct krc_replay_run *run, const struct krc_topic_partition *place,
                         krc_error *error)
{
    krc_run_event(run, KRC_EVENT_FENCED, place, 0, 0, "%s", error->message);
    return krc_pending_cut(run, place, error);
}

void krc_job_end(struct krc_replay_job *job, struct krc_partition_writer *writer, int rc,
                 krc_error *error)
{
    rc = krc_writer_finish(writer, rc, error);
    job->writers[writer->at] = job->writers[--job->count];
    job->writers[writer->at]->at = writer->at;
    job->run->writers--;
    krc_writer_close(writer);
    if (rc == KRC_E_FENCED)
        rc = cut_for_owner(job->run, &writer->place, error);
    free(writer);
    if (rc < 0)
        krc_run_fail(job->run, rc, error);
}

void krc_job_end_done(struct krc_replay_job *job)
{
    krc_error error = {0};
    krc_writers_commit(job->done, job->done_count);
    for (size_t i = 0; i < job->done_count; i++)
        krc_job_end(job, job->done[i], KRC_OK, &error);
    job->done_count = 0;
}

/* A commit must not keep a stop waiting, and higher levels of compression take longer. */
bool krc_job_fills_commit(const struct krc_replay_job *job,
                          struct krc_partition_writer *const *writers, size_t count)
{
    int64_t uncommitted = 0;
    for (size_t i = 0; i < count; i++)
        uncommitted += writers[i]->sink.uncommitted;
    return count >= job->run->writers_per_commit ||
           uncommitted >= job->sinks.commit_interval / job->sinks.compression.level;
}

/* A reset does not wait, so that the store numbers the resets in the same order in each run. */
void krc_job_end_soon(struct krc_replay_job *job, struct krc_partition_writer *writer)
{
    krc_error error = {0};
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

struct krc_partition_writer *krc_job_add(struct krc_replay_job *job,
                                         const struct krc_topic_partition *place, int64_t start,
                                         int64_t until)
{
    krc_error error = {0};
    struct krc_partition_writer *writer = malloc(sizeof *writer);
    int rc = writer == NULL ? krc_fail_nomem(&error, sizeof *writer)
                            : KRC_GROW(job->writers, job->count, &error);
    if (rc < 0) {
        free(writer);
        krc_run_fail(job->run, rc, &error);
        krc_run_end(job->run);
        return NULL;
    }
    krc_writer_init(writer, job->run, place, start, until);
    writer->client = job->client;
    writer->sinks = &job->sinks;
    writer->unpacker = job->unpacker;
    writer->at = job->count++;
    job->run->writers++;
    return job->writers[writer->at] = writer;
}

static int64_t until_of(const struct krc_replay_run *run, int64_t until)
{
    return until == KRC_NO_END && !run->options->follow ? KRC_PRESENT_END : until;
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
    if (joined != NULL)
        writer->joined = *joined;
    int rc = krc_index_put(&job->begun, krc_partition_key(topic, partition), topic, &error);
    if (rc >= 0)
        rc = krc_cluster_source_new(&source, &job->client->cluster, topic, partition, run->config,
                                    job->worker.codecs, writer, &error);
    if (rc >= 0)
        rc = krc_writer_begin(writer, source, &error);
    if (rc < 0)
        krc_job_end(job, writer, rc, &error);
}
