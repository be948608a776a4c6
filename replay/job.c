/*
 * Begins and ends the partitions of a job.
 */
#include "replay/job.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/source/cluster_source.h"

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
    free(job->writers);
    krc_index_free(&job->begun);
    krc_buffer_free(&job->scratch);
    krc_decoded_free(&job->decoded);
    krc_unpacker_free(job->unpacker);
    krc_codecs_free(job->worker.codecs);
}

/* ---- Ending partitions ----------------------------------------------------------------------- */

/* KRC_E_FENCED: the caller must truncate the partition's output. */
static int end_writer(struct krc_replay_job *job, struct krc_partition_writer *writer, int rc,
                      krc_error *error)
{
    rc = krc_writer_finish(writer, rc, error);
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

void krc_job_end(struct krc_replay_job *job, struct krc_partition_writer *writer, int rc,
                 krc_error *error)
{
    struct krc_topic_partition place = writer->place;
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
                            "the group has assigned it to another member, which writes what is "
                            "not committed here"),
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
    writer->wrote_ms = krc_loop_now_ms();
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
