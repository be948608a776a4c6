/*
 * The sink of whole files: a commit ends a file for each directory that has records.
 *
 * An encoder at work needs megabytes, and there may be thousands of partitions and directories.
 * So records wait in a backlog, and the commit encodes one file after the other.  To save that detour, a
 * few busy sinks are *direct*: they encode the records of one directory as they come.  With levels of
 * fields, such a sink spreads its backlog instead.  The encoder gets the same records either way, so the
 * bytes do not depend on which sinks those are.
 */
#include <stdatomic.h>
#include <stdio.h>

#include "base/vec.h"
#include "output/backlog.h"
#include "output/file_output.h"
#include "output/placement.h"
#include "output/topic_layouts.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

enum {
    BUSY_SINKS = 4,         /* and one for each thread */
    BUSY_BYTES = 256 << 10, /* of backlog, with which a sink may count as busy */
    FILES_AT_ONCE = 32,     /* that the target prepares or publishes together */
    TINY_BYTES = 128 << 10,
    TINY_FILES_MIN = 64, /* fewer do no harm */
};

struct krc_whole_output {
    struct krc_scratch *scratch;
    atomic_int busy_left;
    struct krc_topic_layouts *layouts; /* NULL: the columns do not depend on records */
    struct krc_placement *placement;   /* NULL: there are no levels of directories */
    atomic_size_t files, late_tiny_files;
    atomic_bool has_warned;
};

/* Small, because a commit may have a hundred thousand. */
struct ended_file {
    int64_t first_offset;
    struct krc_proof proof;
    struct krc_written written;
    int32_t directory;
};

struct krc_whole_files {
    struct krc_backlog backlog;
    bool is_busy; /* it has one of the output's `busy_left` */
    bool is_direct;
    struct ended_file *ended; /* by the commit that is under way */
    size_t count;
    struct krc_census census[2]; /* of the backlog */
    struct krc_buffer layout;    /* the first sink of a topic has it for all in the commit */
    int32_t newest_period;       /* of the commit before */
    struct krc_directories directories;
    int32_t directory; /* of the file that is being encoded, and its name */
    char levels[KRC_PLACED_NAME_MAX + 1];
};

static int start(struct krc_output *out, krc_error *error)
{
    const char *directory = out->target.scratch;
    if ((out->whole = calloc(1, sizeof *out->whole)) == NULL ||
        (out->whole->scratch = krc_scratch_new(directory, out->config->spool_memory_bytes)) == NULL)
        return krc_fail_nomem(error, sizeof *out->whole);
    out->whole->busy_left = BUSY_SINKS + out->options.jobs;
    if (out->kind.format->has_columns && krc_field_decoder_has_schemas(out->decoder) &&
        (out->whole->layouts = krc_topic_layouts_new(out)) == NULL)
        return krc_fail_nomem(error, sizeof *out->whole);
    KRC_TRY(krc_placement_new(&out->whole->placement, out, error));
    return krc_files_start(out, error);
}

static void stop(struct krc_output *out)
{
    krc_files_stop(out);
    if (out->whole == NULL)
        return;
    krc_scratch_free(out->whole->scratch);
    krc_topic_layouts_free(out->whole->layouts);
    krc_placement_free(out->whole->placement);
    free(out->whole);
}

static int open_sink(struct krc_sink *sink, krc_error *error)
{
    KRC_TRY(krc_files_open_encoder(sink, error));
    if ((sink->whole = calloc(1, sizeof *sink->whole)) == NULL)
        return krc_fail_nomem(error, sizeof *sink->whole);
    sink->whole->backlog.spool.scratch = sink->encoder.scratch = sink->output->whole->scratch;
    struct krc_stream *stream = &sink->encoder.stream;
    stream->has_labels = strcmp(stream->naming->extension, KRC_COMPRESSED_SEGMENT) == 0;
    stream->rested.scratch = sink->encoder.scratch;
    stream->levels = sink->whole->levels;
    return krc_directories_open(&sink->whole->directories, sink->output->whole->placement, sink,
                                error);
}

static void clear(struct krc_sink *sink)
{
    struct krc_whole_files *w = sink->whole;
    sink->output->whole->busy_left += w->is_busy;
    krc_backlog_clear(&w->backlog);
    for (size_t i = 0; i < w->count; i++)
        free(w->ended[i].proof.marks);
    free(w->ended);
    krc_census_clear(w->census);
    krc_buffer_free(&w->layout);
    krc_directories_clear(&w->directories);
    sink->encoder.layout = NULL;
    *w = (struct krc_whole_files){.backlog.spool = w->backlog.spool,
                                  .newest_period = w->newest_period,
                                  .directories = w->directories};
}

static void close_sink(struct krc_sink *sink)
{
    krc_files_close_encoder(sink);
    if (sink->whole != NULL)
        clear(sink);
    free(sink->whole);
    sink->whole = NULL;
}

/* ---- Writing --------------------------------------------------------------------------------- */

static int encode(void *arg, const struct krc_slice *slice, int32_t directory, krc_error *error)
{
    struct krc_sink *sink = arg;
    const struct krc_encoder_ops *ops = sink->output->kind.encoder;
    if (sink->encoder.stream.state == KRC_STREAM_CLOSED) {
        sink->whole->directory = directory;
        krc_directories_name(&sink->whole->directories, directory, sink->whole->levels);
    }
    sink->written.records += (int64_t)krc_slice_count(slice);
    sink->written.last_offset = slice->end[-1].offset;
    for (const struct krc_record *r = slice->begin; r < slice->end; r++)
        krc_written_add_time(&sink->written, r->timestamp_ms);
    if (ops->write_slice != NULL)
        return ops->write_slice(&sink->encoder, slice, error);
    for (const struct krc_record *r = slice->begin; r < slice->end; r++)
        KRC_TRY(ops->write_record(&sink->encoder, r, slice->timestamp_type, error));
    return KRC_OK;
}

/* A sink cannot be direct if its columns are known only at the commit. */
static int try_shortcut(struct krc_sink *sink, krc_error *error)
{
    struct krc_whole_files *w = sink->whole;
    atomic_int *left = &sink->output->whole->busy_left;
    int expected = *left;
    if (w->is_busy || expected == 0 || krc_spool_length(&w->backlog.spool) < BUSY_BYTES)
        return KRC_OK;
    bool has_one = w->backlog.first_directory == w->backlog.last_directory;
    if ((has_one ? sink->output->whole->layouts != NULL : w->directories.count == 0) ||
        !atomic_compare_exchange_strong(left, &expected, expected - 1))
        return KRC_OK;
    w->is_busy = true;
    w->is_direct = has_one;
    return has_one ? krc_backlog_drain(&w->backlog, encode, sink, error)
                   : krc_backlog_spread(&w->backlog, error);
}

static struct krc_file closed_file(const struct krc_sink *sink, const struct ended_file *ended)
{
    struct krc_file file = {sink->output->target.storage, .length = ended->proof.bytes};
    struct krc_file_id id = krc_file_id_of(sink->place->topic, sink->place->partition,
                                           sink->at.history, ended->first_offset);
    char levels[KRC_PLACED_NAME_MAX + 1];
    krc_directories_name(&sink->whole->directories, ended->directory, levels);
    id.levels = levels;
    krc_format_file_name(&sink->output->naming, &id, file.name);
    return file;
}

static bool is_of_only_file(const struct krc_sink *sink, int32_t directory)
{
    struct ended_file such = {sink->only_file->first_offset, .directory = directory};
    struct krc_file file = closed_file(sink, &such);
    return strcmp(file.name, sink->only_file->name) == 0;
}

/* A dropped field may choose a record's period, but nothing after that sees it. */
static int write_by_directory(struct krc_sink *sink, struct krc_record *records, size_t count,
                              enum krc_timestamp_type type, krc_error *error)
{
    struct krc_whole_files *w = sink->whole;
    const struct krc_slice *all = &(struct krc_slice){records, records + count, type};
    int32_t numbers[KRC_SLICE_RECORDS];
    KRC_TRY(krc_choose_periods(sink, all, numbers, error));
    KRC_TRY(krc_sink_drop_fields(sink, records, count, error));
    KRC_TRY(krc_directories_choose(&w->directories, all, numbers, error));
    for (struct krc_slice part = *all; part.begin < all->end; part.begin = part.end) {
        const struct krc_record *r = part.begin;
        const int32_t *number = &numbers[r - all->begin], directory = *number;
        size_t bytes = 0;
        for (; r < all->end && *number == directory; r++, number++)
            bytes += krc_record_size(r);
        part.end = r;
        if (sink->only_file != NULL && !is_of_only_file(sink, directory))
            continue;
        sink->uncommitted += (int64_t)bytes;
        KRC_TRY(w->is_direct && directory == w->directory
                    ? encode(sink, &part, directory, error)
                    : krc_backlog_add(&w->backlog, &part, directory, error));
    }
    return KRC_OK;
}

static int write_item(struct krc_sink *sink, struct krc_item *item, krc_error *error)
{
    const struct krc_output *out = sink->output;
    if (out->kind.format->whole_batches)
        return krc_files_encode(sink, item, error);
    enum krc_timestamp_type type = (enum krc_timestamp_type)item->records.timestamp_type;
    struct krc_record records[KRC_SLICE_RECORDS];
    bool is_previewed = out->whole->layouts != NULL; /* the columns are known only at the commit */
    for (size_t n = KRC_SLICE_RECORDS; n == KRC_SLICE_RECORDS;) {
        int rc = 0;
        for (n = 0; n < KRC_SLICE_RECORDS &&
                    (rc = krc_sink_next_record(sink, item, &records[n], error)) == 1;
             n++)
            if (is_previewed)
                KRC_TRY(krc_census_add_record(sink->whole->census, out->decoder, sink->place,
                                              &records[n], error));
        KRC_TRY(rc);
        KRC_TRY(write_by_directory(sink, records, n, type, error));
    }
    return try_shortcut(sink, error);
}

static int free_whole_buffers(struct krc_sink *sink, krc_error *error)
{
    return krc_stream_rest(&sink->encoder.stream, error);
}

static enum krc_commit_reason due(const struct krc_sink *sink, const struct krc_item *next)
{
    if (next == NULL)
        return krc_directories_are_full(&sink->whole->directories) ? KRC_COMMIT_SIZE
                                                                   : KRC_COMMIT_NOT_DUE;
    return sink->uncommitted > 0 && krc_files_rotates(sink, next) ? KRC_COMMIT_NEW_FILE
                                                                  : KRC_COMMIT_NOT_DUE;
}

/* ---- Committing ------------------------------------------------------------------------------ */

/* Files on their way to the target. */
struct file_batch {
    const struct krc_target *target;
    struct krc_sink *sink; /* whose turn it is */
    size_t count;
    struct krc_file files[FILES_AT_ONCE];
};

static struct krc_file *link_files(struct file_batch *b)
{
    for (size_t i = 0; i < b->count; i++)
        b->files[i].next = i + 1 < b->count ? &b->files[i + 1] : NULL;
    return b->count > 0 ? b->files : NULL;
}

/* Lets the application tell a long commit from a blocked one.  A stop does not end the commit. */
static void show_life(const struct krc_output *out)
{
    (void)krc_is_interrupted(&out->config->interrupt);
}

/* Closes the files; unless `rc` is an error, it prepares them first. */
static int prepare_batch(struct file_batch *b, int rc, krc_error *error)
{
    if (rc >= 0)
        rc = b->target->ops->prepare(b->target, link_files(b), error);
    while (b->count > 0)
        b->target->storage->ops->end(&b->files[--b->count], true);
    return rc;
}

static int end_file(struct file_batch *b, krc_error *error)
{
    struct krc_sink *sink = b->sink;
    struct krc_whole_files *w = sink->whole;
    struct krc_stream *stream = &sink->encoder.stream;
    if (stream->state == KRC_STREAM_CLOSED)
        return KRC_OK;
    KRC_TRY(KRC_OPTIONAL(sink->output->kind.encoder->seal, &sink->encoder, &sink->origin, error));
    KRC_TRY(krc_stream_drain(stream, error));
    KRC_TRY(KRC_GROW(w->ended, w->count, error));
    struct ended_file *ended = &w->ended[w->count++];
    *ended = (struct ended_file){sink->at.file_offset, .written = sink->written, w->directory};
    sink->written = KRC_NOTHING_WRITTEN;
    b->files[b->count++] = krc_stream_take_file(stream, &ended->proof);
    if (b->count < FILES_AT_ONCE)
        return KRC_OK;
    show_life(sink->output);
    return prepare_batch(b, KRC_OK, error);
}

static int encode_sorted(void *arg, const struct krc_slice *slice, int32_t directory,
                         krc_error *error)
{
    struct file_batch *b = arg;
    if (directory != b->sink->whole->directory)
        KRC_TRY(end_file(b, error));
    return encode(b->sink, slice, directory, error);
}

static void warn_of_tiny_files(const struct krc_output *out, const char *topic)
{
    char text[400];
    snprintf(text, sizeof text,
             "%zu of %zu files are tiny, which makes queries slow: each commit writes a file for "
             "every %s that has late records; replay to a new target %s, or commit less often (a "
             "larger --rotate, and with --follow a longer commit.max.delay.ms)",
             (size_t)out->whole->late_tiny_files, (size_t)out->whole->files,
             out->partitioning->by == KRC_BY_DAY ? "day" : "hour",
             out->partitioning->by == KRC_BY_DAY ? "without --partition-by"
                                                 : "with --partition-by day");
    struct krc_event note = krc_note_event(KRC_KIND_SMALL_FILES, topic, text);
    out->config->note(out->config->note_arg, &note);
}

/* A file is late if a later period had a record before its last one.  They end in the order of their
 * periods, but for that of a direct sink, which is first.  With levels of fields, the numbers of the
 * directories are no periods. */
static void count_tiny_files(const struct krc_sink *sink)
{
    struct krc_whole_output *all = sink->output->whole;
    struct krc_whole_files *w = sink->whole;
    int64_t later_from = INT64_MAX;
    if (w->count == 0 || w->directories.count > 0 ||
        sink->output->time_field != NULL) /* its user expects late records */
        return;
    for (size_t i = w->count; i-- > 0;) {
        const struct ended_file *f = &w->ended[i];
        bool is_late = f->directory < w->newest_period || f->directory < w->ended->directory ||
                       later_from < f->written.last_offset;
        all->late_tiny_files += is_late && f->proof.bytes < TINY_BYTES && f->directory > 0;
        later_from = f->first_offset < later_from ? f->first_offset : later_from;
    }
    w->newest_period = w->ended[w->count - 1].directory;
    all->files += w->count;
    if (all->late_tiny_files >= TINY_FILES_MIN && all->late_tiny_files > all->files / 2 &&
        !atomic_exchange(&all->has_warned, true))
        warn_of_tiny_files(sink->output, sink->place->topic);
}

static bool needs_layout_of(const struct krc_sink *sink, const char *topic)
{
    return sink->output->whole->layouts != NULL && sink->encoder.layout == NULL &&
           !krc_backlog_is_empty(&sink->whole->backlog) && strcmp(sink->place->topic, topic) == 0;
}

/* For all sinks of this topic in the commit at once: a run that repeats the commit then finds the same
 * layout for each. */
static int choose_layout(struct krc_sink *first, krc_error *error)
{
    KRC_AUTO(krc_layout_request_clear)
    struct krc_layout_request request = {.spans.topic = first->place->topic};
    for (const struct krc_sink *sink = first; sink != NULL; sink = sink->next)
        if (needs_layout_of(sink, first->place->topic)) {
            KRC_TRY(krc_layout_request_add(&request, sink->place->partition, sink->whole->census,
                                           error));
            request.begins_history |= sink->at.history > 1 && sink->at.file_offset < 0;
        }
    KRC_TRY(krc_topic_layout_for(first->output->whole->layouts, &request, &first->whole->layout,
                                 error));
    for (struct krc_sink *sink = first; sink != NULL; sink = sink->next)
        if (needs_layout_of(sink, first->place->topic))
            sink->encoder.layout = (const char *)first->whole->layout.data;
    return KRC_OK;
}

/* The token names the file that begins last. */
static int end_files(struct file_batch *b, krc_error *error)
{
    struct krc_whole_files *w = b->sink->whole;
    struct krc_stored_sink *at = &b->sink->at;
    if (needs_layout_of(b->sink, b->sink->place->topic))
        KRC_TRY(choose_layout(b->sink, error));
    KRC_TRY(krc_backlog_drain(&w->backlog, encode_sorted, b, error));
    KRC_TRY(end_file(b, error));
    count_tiny_files(b->sink);
    krc_directories_review(&w->directories);
    for (size_t i = 0; i < w->count; i++)
        if (w->ended[i].first_offset >= at->file_offset) {
            at->file_offset = w->ended[i].first_offset;
            at->length = w->ended[i].proof.bytes;
        }
    return KRC_OK;
}

static int prepare(struct krc_sink *sinks, enum krc_commit_reason reason, krc_error *error)
{
    struct file_batch b = {.target = &sinks->output->target};
    int rc = KRC_OK;
    (void)reason;
    for (b.sink = sinks; rc >= 0 && b.sink != NULL; b.sink = b.sink->next)
        rc = end_files(&b, error);
    return prepare_batch(&b, rc, error);
}

bool krc_whole_sink_ended(const struct krc_sink *sink, struct krc_stored_file *row)
{
    if (sink->whole->count == 0)
        return false;
    krc_files_describe(row, &sink->whole->ended->written, &sink->whole->ended->proof);
    row->bytes = sink->whole->ended->proof.bytes;
    row->schema = krc_columns_id(sink->encoder.layout);
    return true;
}

static int store(const struct krc_sink *sink, krc_error *error)
{
    struct krc_stored_file row = krc_files_key(sink);
    row.schema = krc_columns_id(sink->encoder.layout);

    for (size_t i = 0; i < sink->whole->count; i++) {
        const struct ended_file *ended = &sink->whole->ended[i];
        struct krc_file file = closed_file(sink, ended);
        row.first_offset = ended->first_offset;
        krc_files_describe(&row, &ended->written, &ended->proof);
        row.bytes = ended->proof.bytes;
        row.is_finished = true;
        row.name = file.name;
        bool is_newest = row.first_offset == sink->at.file_offset;
        row.columns = is_newest && sink->output->journals == NULL ? sink->encoder.layout : NULL;
        KRC_TRY(krc_store_put_file(sink->output->db, &row, error));
    }
    return KRC_OK;
}

static int publish(struct krc_sink *sinks, krc_error *error)
{
    struct file_batch b = {.target = &sinks->output->target};
    if (sinks->output->options.follow) /* the end of the run may never come */
        krc_time_field_report(sinks->output->time_field, true);
    for (struct krc_sink *sink = sinks; sink != NULL; sink = sink->next) {
        for (size_t i = 0; i < sink->whole->count; i++) {
            if (b.count == FILES_AT_ONCE) {
                KRC_TRY(KRC_OPTIONAL(b.target->ops->publish, b.target, link_files(&b), error));
                b.count = 0;
                show_life(sink->output);
            }
            b.files[b.count++] = closed_file(sink, &sink->whole->ended[i]);
        }
        clear(sink);
    }
    return KRC_OPTIONAL(b.target->ops->publish, b.target, link_files(&b), error);
}

const struct krc_sink_ops krc_whole_sink = {
    .commit_ends_files = true,
    .claim = krc_files_claim,
    .start = start,
    .stop = stop,
    .check_empty = krc_files_check_empty,
    .recover = krc_files_recover,
    .withdraw = krc_files_withdraw,
    .open = open_sink,
    .close = close_sink,
    .write = write_item,
    .free_buffers = free_whole_buffers,
    .due = due,
    .prepare = prepare,
    .store = store,
    .publish = publish,
};
