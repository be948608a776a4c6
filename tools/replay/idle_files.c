/*
 * Finishes the growing files of partitions that get no records, so that they can be shipped.  Their
 * bytes are committed already, so only the store's list changes, and no group has to agree.
 */
#include "base/bytes.h"
#include "base/clock.h"
#include "base/partition_map.h"
#include "replay/job.h"
#include "store_tables/files.h"

struct sweep {
    struct krc_replay_job *job;
    int64_t idle_since_ms;          /* of the loop's clock */
    struct krc_partition_map owned; /* a member: the partitions that it writes */
};

/* A file by time waits for the end of its period.  A segment waits until it has the markers of all
 * its transactions, which is certain at the high watermark. */
static bool is_idle(const struct sweep *s, const struct krc_partition_writer *writer)
{
    const struct krc_output *out = &writer->run->output;
    const struct krc_sink *sink = &writer->sink;
    struct krc_log_offsets log;
    if (sink->encoder.stream.state == KRC_STREAM_CLOSED || writer->rc < 0 ||
        sink->uncommitted > 0 || sink->written.records > 0 || writer->wrote_ms > s->idle_since_ms)
        return false;
    if (out->period_ms > 0 &&
        sink->at.max_timestamp_ms / out->period_ms == krc_now_ms() / out->period_ms)
        return false;
    writer->tracker.source->ops->log_offsets(writer->tracker.source, &log);
    return !out->kind.format->whole_batches ||
           (log.high_watermark >= 0 && writer->tracker.offsets.position >= log.high_watermark);
}

static int finish(const struct sweep *s, const char *topic, int32_t partition, krc_error *error)
{
    struct krc_stored_file none = {topic, partition, .first_offset = -1};
    return krc_store_finish_other_file(s->job->run->output.db, &none, error);
}

static int finish_unless_owned(void *arg, const struct krc_stored_file *file, krc_error *error)
{
    const struct sweep *s = arg;
    return krc_partition_map_find(&s->owned, file->topic, file->partition) != NULL
               ? KRC_OK
               : finish(s, file->topic, file->partition, error);
}

static int finish_all(struct sweep *s, krc_error *error)
{
    struct krc_replay_job *job = s->job;
    bool finishes_unowned = job->run->options->join && job->opened_ms <= s->idle_since_ms;
    for (size_t i = 0; i < job->count; i++) {
        struct krc_partition_writer *writer = job->writers[i];
        const struct krc_topic_partition *place = &writer->place;
        if (finishes_unowned)
            KRC_TRY(krc_partition_map_add(&s->owned, place->topic, place->partition, i, error));
        if (is_idle(s, writer)) {
            krc_stream_close(&writer->sink.encoder.stream);
            KRC_TRY(finish(s, place->topic, place->partition, error));
        }
    }
    return finishes_unowned
               ? krc_store_each_open_file(job->run->output.db, finish_unless_owned, s, error)
               : KRC_OK;
}

int krc_job_finish_idle_files(struct krc_replay_job *job, int64_t now_ms, krc_error *error)
{
    struct krc_replay_run *run = job->run;
    const struct krc_output *out = &run->output;
    int64_t idle_ms = run->config->rotate_idle_ms;
    if (out->period_ms > 0)
        idle_ms = krc_least(idle_ms, out->period_ms);
    if (!run->options->follow || run->state != KRC_RUN_GOES_ON ||
        out->target.mode != KRC_FILE_GROWING || out->naming.pattern == KRC_STEM || idle_ms == 0 ||
        now_ms < job->swept_ms + idle_ms / 16)
        return KRC_OK;
    struct sweep s = {job, .idle_since_ms = now_ms - idle_ms};
    job->swept_ms = now_ms;
    krc_committer_pause(&run->committer);
    int rc = krc_store_begin(out->db, error);
    if (rc >= 0)
        rc = krc_store_end(out->db, finish_all(&s, error), error);
    krc_committer_resume(&run->committer);
    krc_partition_map_free(&s.owned);
    return rc;
}
