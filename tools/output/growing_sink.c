/*
 * The sink of growing files: commits extend a partition's file, until rotation finishes it.
 */
#include "output/file_output.h"
#include "output/policy.h"

/* Whether a file of this length has reached the size of --rotate, or the format's limit. */
static bool is_full(const struct krc_output *out, int64_t length)
{
    int64_t asked = out->options.rotate_bytes, limit = out->kind.encoder->file_bytes;
    return (asked > 0 && length >= asked) || (limit > 0 && length >= limit);
}

static int open_sink(struct krc_sink *sink, krc_error *error)
{
    const struct krc_encoder_ops *ops = sink->output->kind.encoder;
    struct krc_encoder *e = &sink->encoder;
    KRC_TRY(krc_files_open_encoder(sink, error));
    if (sink->at.file_offset < 0 || sink->is_finished)
        return KRC_OK;
    e->stream.proof = sink->proof;
    sink->proof.marks = NULL;
    KRC_TRY(krc_stream_resume(&e->stream, error));
    /* only a finished file can expire */
    if (is_full(sink->output, sink->at.length) ||
        krc_policy_of(sink->output->config)->finishes_earlier_files)
        krc_sink_end_file(sink);
    return ops->resume != NULL ? ops->resume(e, error) : krc_stream_truncate(&e->stream, 0, error);
}

static int free_sink_buffers(struct krc_sink *sink, krc_error *error)
{
    return krc_stream_rest(&sink->encoder.stream, error);
}

/* How long a compressed file is shows only at a commit. */
static enum krc_commit_reason due(const struct krc_sink *sink, const struct krc_item *next)
{
    int64_t length = sink->output->kind.compression->codec == KRC_NONE ? sink->at.length : 0;
    if (next != NULL)
        return sink->encoder.stream.state == KRC_STREAM_OPEN && krc_files_rotates(sink, next)
                   ? KRC_COMMIT_NEW_FILE
                   : KRC_COMMIT_NOT_DUE;
    return sink->uncommitted > 0 && is_full(sink->output, length + sink->uncommitted)
               ? KRC_COMMIT_SIZE
               : KRC_COMMIT_NOT_DUE;
}

/* ---- Committing ------------------------------------------------------------------------------ */

static bool has_news(const struct krc_sink *sink)
{
    return sink->encoder.stream.state != KRC_STREAM_CLOSED &&
           (sink->uncommitted > 0 || sink->written.records > 0);
}

static struct krc_file *files_of(struct krc_sink *sink)
{
    if (sink == NULL || !has_news(sink))
        return sink == NULL ? NULL : files_of(sink->next);
    sink->encoder.stream.file.next = files_of(sink->next);
    return &sink->encoder.stream.file;
}

/* A full segment may still get end markers, so the first commit of the next one finishes it. */
static bool finishes(const struct krc_sink *sink, enum krc_commit_reason reason)
{
    return !sink->output->kind.format->whole_batches &&
           (reason == KRC_COMMIT_NEW_FILE || is_full(sink->output, sink->at.length));
}

/* Only a sink that is busy keeps its buffers. */
static int prepare(struct krc_sink *sinks, enum krc_commit_reason reason, krc_error *error)
{
    for (struct krc_sink *sink = sinks; sink != NULL; sink = sink->next) {
        if (has_news(sink)) {
            KRC_TRY(krc_stream_drain(&sink->encoder.stream, error));
            if (reason == KRC_COMMIT_ASKED)
                KRC_TRY(free_sink_buffers(sink, error));
            sink->at.length = sink->encoder.stream.file.length;
        }
        if (sink->encoder.stream.state != KRC_STREAM_CLOSED)
            sink->is_finished = finishes(sink, reason);
    }
    return sinks->output->kind.target->prepare(&sinks->output->target, files_of(sinks), error);
}

static int store(const struct krc_sink *sink, krc_error *error)
{
    struct krc_store *db = sink->output->db;
    struct krc_stored_file file = krc_files_key(sink);

    KRC_TRY(krc_store_finish_other_file(db, &file, error));
    if (sink->encoder.stream.state == KRC_STREAM_CLOSED)
        return KRC_OK;
    krc_files_describe(&file, &sink->written, &sink->encoder.stream.proof);
    file.bytes = sink->at.length;
    file.is_finished = sink->is_finished;
    file.name = sink->encoder.stream.file.name;
    return krc_store_put_file(db, &file, error);
}

static int publish(struct krc_sink *sinks, krc_error *error)
{
    (void)error;
    for (struct krc_sink *sink = sinks; sink != NULL; sink = sink->next) {
        sink->written = KRC_NOTHING_WRITTEN;
        if (sink->is_finished)
            krc_stream_close(&sink->encoder.stream);
        else if (is_full(sink->output, sink->at.length))
            krc_sink_end_file(sink);
    }
    return KRC_OK;
}

const struct krc_sink_ops krc_growing_sink = {
    .claim = krc_files_claim,
    .start = krc_files_start,
    .stop = krc_files_stop,
    .check_empty = krc_files_check_empty,
    .recover = krc_files_recover,
    .withdraw = krc_files_withdraw,
    .open = open_sink,
    .close = krc_files_close_encoder,
    .write = krc_files_encode,
    .free_buffers = free_sink_buffers,
    .due = due,
    .prepare = prepare,
    .store = store,
    .publish = publish,
};
