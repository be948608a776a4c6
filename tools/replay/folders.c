/*
 * Replays log folders and archives. Each job takes the next partition, and reads it to its end.
 */
#include "consumer/source/folder_source.h"
#include "consumer/source/places.h"
#include "replay/start_notes.h"
#include "replay/window_start.h"

enum { READ_WITH_HELPERS = 4 << 20 }; /* helpers only see the batches that were read at once */

static int read_all(struct krc_replay_job *job, struct krc_partition_writer *writer,
                    krc_error *error)
{
    const struct krc_folder_source *folder = krc_folder_source_of(writer->tracker.source);
    struct krc_item item = {.type = KRC_ITEM_WAIT};
    int64_t committed = writer->committed.to;
    krc_check_window_in_files(writer);
    krc_explain_start_in_files(writer);
    while (item.type != KRC_ITEM_END && !krc_run_is_stopped(job->run)) {
        KRC_TRY(krc_writer_next(writer, &job->scratch, &item, error));
        if (job->done_count > 0 && writer->committed.to != committed)
            krc_job_end_done(job); /* they do not wait for the end of a large partition */
        if (item.type == KRC_ITEM_RECORDS && item.batch.header.codec != KRC_NONE &&
            job->run->workers.helpers > 0 && folder != NULL)
            krc_reader_set_read_size(folder->reader, READ_WITH_HELPERS);
    }
    if (folder != NULL)
        krc_reader_drop_chunk(folder->reader); /* the writer may wait for its last commit */
    return KRC_OK;
}

static void replay_log(struct krc_replay_job *job, const struct krc_replay_partition *wanted)
{
    const struct krc_log_place *log =
        krc_log_places_get(&job->run->places, wanted->topic, wanted->partition);
    struct krc_topic_partition place = {
        .topic = log->topic, .partition = log->partition, .topic_id = log->topic_id};
    struct krc_source *source;
    krc_error error = {0};
    struct krc_partition_writer *writer = krc_job_add(job, &place, wanted->start, wanted->until);
    if (writer == NULL)
        return;
    int rc = krc_place_source_new(&source, log, job->run->config, job->worker.codecs, &error);
    if (rc >= 0)
        rc = krc_writer_begin(writer, source, &error);
    if (rc >= 0)
        rc = read_all(job, writer, &error);
    if (rc >= 0)
        krc_job_end_soon(job, writer);
    else
        krc_job_end(job, writer, rc, &error);
}

static const struct krc_replay_partition *next_partition(struct krc_replay_run *run)
{
    size_t next = run->next_partition++;
    return run->state != KRC_RUN_GOES_ON || next >= run->partition_count ? NULL
                                                                         : &run->partitions[next];
}

void krc_replay_folders(struct krc_replay_job *job)
{
    const struct krc_replay_partition *wanted;
    while ((wanted = next_partition(job->run)) != NULL) {
        replay_log(job, wanted);
        krc_job_confirm(job, job->run->writers_per_commit);
    }
    krc_job_end_done(job);
    krc_job_confirm(job, 0);
}
