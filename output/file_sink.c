/*
 * The sink of files: joins an encoder to a target, and decides where files end.
 */
#include <stdio.h>

#include "base/clock.h"
#include "output/output.h"
#include "output/rotation.h"

/* ---- The whole output ------------------------------------------------------------------------ */

static int claim(struct krc_output *out, krc_error *error)
{
    const struct krc_output_kind *kind = &out->kind;
    out->target = (struct krc_target){.ops = kind->target,
                                      .path = out->path,
                                      .store = out->store,
                                      .is_store_named = out->config->store_file[0] != '\0',
                                      .appends = kind->encoder->is_appendable &&
                                                 kind->target->truncate != NULL,
                                      .lock = &out->lock};
    /* a member of a group has parts of a partition, and other members have what is between */
    bool has_several = out->options.rotate_bytes > 0 || out->period_ms > 0 || out->options.join ||
                       !out->target.appends;
    out->naming.pattern = kind->encoder->pattern;
    if (out->naming.pattern == KRC_STEM && has_several)
        out->naming.pattern = KRC_STEM_OFFSET;
    snprintf(out->naming.extension, sizeof out->naming.extension, "%s%s", kind->encoder->extension,
             kind->compression->extension);
    return kind->target->open(&out->target, error);
}

static void stop(struct krc_output *out)
{
    out->kind.target->close(&out->target);
}

static int check_empty(const struct krc_output *out, krc_error *error)
{
    return out->kind.target->check_empty(&out->target, error);
}

struct recovery {
    const struct krc_output *out;
    const struct krc_topic_partition *only;
};

/* The token names a partition's newest file, so all earlier ones are committed, too. */
static int judge(void *arg, const char *name, krc_error *error)
{
    const struct recovery *r = arg;
    struct krc_stored_sink at;
    struct krc_file_id id;
    if (r->out->naming.pattern == KRC_STEM_DIRECTORY && krc_parse_stem(name, strlen(name), &id))
        return KRC_FILE_DIRECTORY;
    if (!krc_parse_file_name(&r->out->naming, name, &id) ||
        (r->only != NULL &&
         (id.partition != r->only->partition || strcmp(id.topic, r->only->topic) != 0)))
        return KRC_FILE_IGNORED;
    int found = krc_store_load_sink(r->out->db, id.topic, id.partition, &at, error);
    KRC_TRY(found);
    return found && (id.history < at.history || (id.history == at.history && at.file_offset >= 0 &&
                                                 id.first_offset <= at.file_offset))
               ? KRC_FILE_COMMITTED
               : KRC_FILE_UNCOMMITTED;
}

static int recover(const struct krc_output *out, const struct krc_topic_partition *only,
                   krc_error *error)
{
    return out->kind.target->recover(&out->target, judge, &(struct recovery){out, only}, error);
}

/* ---- One partition --------------------------------------------------------------------------- */

/* Whether a file of this length has reached the size of --rotate, or the format's limit. */
static bool is_full(const struct krc_output *out, int64_t length)
{
    int64_t asked = out->options.rotate_bytes, limit = out->kind.encoder->file_bytes;
    return (asked > 0 && length >= asked) || (limit > 0 && length >= limit);
}

static int open_sink(struct krc_sink *sink, krc_error *error)
{
    const struct krc_output *out = sink->output;
    const struct krc_encoder_ops *ops = out->kind.encoder;
    struct krc_encoder *e = &sink->encoder;
    *e = (struct krc_encoder){out->config, &out->options, out->decoder, sink->decoded,
                              .stream = {.file.target = &out->target,
                                         .naming = &out->naming,
                                         .place = sink->place,
                                         .at = &sink->at}};
    e->stream.compressor.how = (struct krc_compression){
        out->kind.compression->codec, out->options.compression_level, sink->worker};
    if (ops->state_size > 0 && (e->state = calloc(1, ops->state_size)) == NULL)
        return krc_fail_nomem(error, ops->state_size);
    if (sink->at.file_offset < 0 || !out->target.appends)
        return KRC_OK;
    KRC_TRY(krc_stream_resume(&e->stream, error));
    if (is_full(out, sink->at.length))
        krc_sink_end_file(sink);
    return ops->resume != NULL ? ops->resume(e, error) : krc_stream_truncate(&e->stream, 0, error);
}

static void close_sink(struct krc_sink *sink)
{
    krc_stream_close(&sink->encoder.stream);
    if (sink->encoder.state != NULL && sink->output->kind.encoder->close != NULL)
        sink->output->kind.encoder->close(&sink->encoder);
    free(sink->encoder.state);
    sink->encoder.state = NULL;
}

/* A sample begins at the last commit, unless the partition has been idle since.  (A table gets no
 * samples: its dump must not depend on the clock.) */
static int write_item(struct krc_sink *sink, struct krc_item *item, krc_error *error)
{
    enum { IDLE_MS = 5000 };
    sink->encoder.bytes = 0;
    KRC_TRY(sink->output->kind.encoder->write(&sink->encoder, item, error));
    sink->uncommitted += sink->encoder.bytes;
    if (sink->sample.records == 0 && krc_now_ms() - sink->sample.since_ms > IDLE_MS)
        sink->sample.since_ms = krc_now_ms();
    sink->sample.records += item->type == KRC_ITEM_RECORDS ? item->count : 0;
    return KRC_OK;
}

static int rest(struct krc_sink *sink, krc_error *error)
{
    return krc_stream_rest(&sink->encoder.stream, error);
}

static bool begins_file(const struct krc_sink *sink, const struct krc_item *next)
{
    int64_t period_ms = sink->output->period_ms, newest_ms = sink->at.max_timestamp_ms;
    int64_t offsets = sink->output->kind.encoder->file_offsets;
    struct krc_late_batches late = sink->late;
    if (next->type != KRC_ITEM_RECORDS || sink->encoder.stream.state != KRC_STREAM_OPEN)
        return false;
    return (offsets > 0 && next->batch.header.last_offset - sink->at.file_offset > offsets) ||
           krc_rotation_take(period_ms, &newest_ms, &late, next);
}

/* How long a compressed file is shows only at a commit. */
static enum krc_commit_reason due(const struct krc_sink *sink, const struct krc_item *next)
{
    int64_t length = sink->output->kind.compression->codec == KRC_NONE ? sink->at.length : 0;
    if (next != NULL)
        return begins_file(sink, next) ? KRC_COMMIT_NEW_FILE : KRC_COMMIT_NOT_DUE;
    return sink->uncommitted > 0 && is_full(sink->output, length + sink->uncommitted)
               ? KRC_COMMIT_SIZE
               : KRC_COMMIT_NOT_DUE;
}

/* ---- Committing ------------------------------------------------------------------------------ */

static bool has_news(const struct krc_sink *sink)
{
    const struct krc_stream *stream = &sink->encoder.stream;
    return stream->state != KRC_STREAM_CLOSED && (sink->uncommitted > 0 || !stream->file.appends);
}

static struct krc_file *files_of(struct krc_sink *sink)
{
    if (sink == NULL || !has_news(sink))
        return sink == NULL ? NULL : files_of(sink->next);
    sink->encoder.stream.file.next = files_of(sink->next);
    return &sink->encoder.stream.file;
}

/* Only a sink that is busy keeps its buffers. */
static int prepare(struct krc_sink *sinks, enum krc_commit_reason reason, krc_error *error)
{
    const struct krc_output_kind *kind = &sinks->output->kind;
    for (struct krc_sink *sink = sinks; sink != NULL; sink = sink->next) {
        if (!has_news(sink))
            continue;
        KRC_TRY(KRC_OPTIONAL(kind->encoder->seal, &sink->encoder, error));
        KRC_TRY(krc_stream_drain(&sink->encoder.stream, error));
        if (reason == KRC_COMMIT_ASKED)
            KRC_TRY(rest(sink, error));
        sink->at.length = sink->encoder.stream.file.length;
    }
    return kind->target->prepare(files_of(sinks), error);
}

static int publish(struct krc_sink *sinks, krc_error *error)
{
    const struct krc_output *out = sinks->output;
    KRC_TRY(out->kind.target->publish(files_of(sinks), error));
    for (struct krc_sink *sink = sinks; sink != NULL; sink = sink->next) {
        if (!out->target.appends)
            krc_stream_close(&sink->encoder.stream);
        else if (is_full(out, sink->at.length))
            krc_sink_end_file(sink);
    }
    return KRC_OK;
}

const struct krc_sink_ops krc_file_sink = {
    .claim = claim,
    .stop = stop,
    .check_empty = check_empty,
    .recover = recover,
    .open = open_sink,
    .close = close_sink,
    .write = write_item,
    .rest = rest,
    .due = due,
    .prepare = prepare,
    .publish = publish,
};
