/*
 * Presents an archive's segments as a log, for the cursors of kafka/logdir/.
 *
 * The log reads only checked bytes.  Its segments are the extents, in their order.
 */
#include "archive/reading/segments.h"

#include "archive/reading/frame_reader.h"
#include "base/bytes.h"
#include "kafka/logdir/cursor.h"

struct segment_files {
    struct krc_log_files base;
    struct krc_extents extents;
    struct krc_checked_reader bytes;
    struct krc_frame_reader frames;
    size_t current;
    struct krc_buffer end_markers;
};

static int64_t size_in_log(const struct krc_manifest_file *file)
{
    return file->row.plain_bytes > 0 ? file->row.plain_bytes : krc_readable_bytes(file);
}

static int read_segment(struct krc_log_files *files, size_t segment, int64_t at, void *to,
                        size_t len, krc_error *error)
{
    struct segment_files *s = (struct segment_files *)files;
    const struct krc_manifest_file *file = s->extents.list[segment].file;
    int64_t committed = size_in_log(file);
    size_t first = at < committed ? (size_t)krc_least((int64_t)len, committed - at) : 0;
    for (; s->current != segment; s->current = s->current < segment ? s->current + 1 : segment)
        krc_checked_leave(&s->bytes, s->current);
    if (first < len)
        memcpy((uint8_t *)to + first, s->end_markers.data + (at + (int64_t)first - committed),
               len - first);
    return file->row.plain_bytes > 0
               ? krc_frame_reader_read(&s->frames, segment, at, to, first, error)
               : krc_checked_read(&s->bytes, segment, at, to, first, error);
}

static struct krc_waypoints *waypoints_of(const struct segment_files *s)
{
    return &s->bytes.fetcher.shared->waypoints;
}

static int64_t hint_by_waypoint(struct krc_log_files *files, size_t segment, int64_t offset)
{
    struct segment_files *s = (struct segment_files *)files;
    const struct krc_manifest_file *file = s->extents.list[segment].file;
    const struct krc_waypoint w = krc_waypoint_before(waypoints_of(s), file, offset, 0);
    const struct krc_frame_place frame = {w.at, w.plain_at};
    if (w.at == 0 ||
        (file->row.plain_bytes > 0 && krc_frame_reader_learn(&s->frames, segment, frame, NULL) < 0))
        return -1;
    krc_checked_skip_to(&s->bytes, segment, w.at);
    return w.passed;
}

static const char *path_of_segment(const struct krc_log_files *files, size_t segment)
{
    return ((const struct segment_files *)files)->extents.list[segment].file->path;
}

static void close_segment_files(struct krc_log_files *files)
{
    struct segment_files *s = (struct segment_files *)files;
    krc_frame_reader_close(&s->frames);
    krc_checked_close(&s->bytes);
    krc_buffer_free(&s->end_markers);
    free(s->extents.list);
    free(s);
}

static int list_extents(struct krc_log *log, const struct krc_batches_plan *plan, krc_error *error)
{
    struct segment_files *s = (struct segment_files *)log->files;
    if ((log->segments = calloc(s->extents.count + 1, sizeof *log->segments)) == NULL)
        return krc_fail_nomem(error, s->extents.count * sizeof *log->segments);
    for (size_t i = 0; i < s->extents.count; i++) {
        const struct krc_manifest_file *file = s->extents.list[i].file;
        log->segments[log->segment_count++] =
            (struct krc_segment){file->row.first_offset, .size = size_in_log(file)};
    }
    KRC_TRY(
        krc_checked_open(&s->bytes, plan->prefetch, s->extents, &plan->config->interrupt, error));
    s->bytes.tolerates_damage = plan->config->skip_corrupt;
    s->frames = (struct krc_frame_reader){&s->bytes, .batch_max = plan->config->max_message_bytes};
    return KRC_OK;
}

int krc_segment_log_open(struct krc_log **out, const struct krc_batches_plan *plan,
                         krc_error *error)
{
    struct krc_log *log = calloc(1, sizeof *log);
    struct segment_files *s = calloc(1, sizeof *s);
    *out = NULL;
    if (log == NULL || s == NULL) {
        free(log);
        free(s);
        free(plan->extents.list);
        return krc_fail_nomem(error, sizeof *s);
    }
    s->base = (struct krc_log_files){read_segment, path_of_segment, close_segment_files,
                                     hint_by_waypoint};
    s->extents = plan->extents;
    *log = (struct krc_log){plan->place, .files = &s->base,
                            .log_start_offset = plan->place->log_start_offset};
    int rc = list_extents(log, plan, error);
    if (rc < 0)
        krc_log_close(log);
    else
        *out = log;
    return rc;
}

/* ---- End markers ----------------------------------------------------------------------------- */

int krc_load_end_markers(const struct krc_manifest_file *file, struct krc_buffer *markers,
                         krc_error *error)
{
    enum { MARKER_BYTES_MAX = 1 << 20 };
    struct krc_batch_header header;
    int64_t more = krc_least(file->size - file->row.bytes, MARKER_BYTES_MAX);
    size_t len = markers->len = 0;
    if (more > 0)
        KRC_TRY(file->storage->ops->read_at(file->storage, file->name, file->row.bytes,
                                            (size_t)more, markers, error));
    while (len < markers->len &&
           krc_batch_parse(markers->data + len, markers->len - len, &header, NULL) == 1 &&
           header.control && (size_t)header.size <= markers->len - len &&
           krc_batch_check_crc(markers->data + len, &header, NULL) == KRC_OK)
        len += (size_t)header.size;
    markers->len = len;
    return KRC_OK;
}

int krc_segment_log_add_end_markers(struct krc_log *log, krc_error *error)
{
    struct segment_files *s = (struct segment_files *)log->files;
    if (log->segment_count == 0)
        return KRC_OK;
    size_t last = log->segment_count - 1;
    KRC_TRY(krc_load_end_markers(s->extents.list[last].file, &s->end_markers, error));
    log->segments[last].size += (int64_t)s->end_markers.len;
    return KRC_OK;
}

/* ---- As batches ------------------------------------------------------------------------------ */

struct segment_batches {
    struct krc_batches base;
    struct krc_log *log;
    struct krc_reader *reader;
    struct krc_log_batch last;
    int held; /* what the reader has returned, while a wrong checksum is reported first; else -1 */
    int64_t earliest_ms;      /* of the plan; 0 once a batch has reached it */
    struct krc_waypoint next; /* has the `passed` and the `newest_ms` of the next batch */
    int64_t waypoint_at;      /* of the last waypoint */
};

static void pass_early_batch(struct segment_batches *b)
{
    const struct segment_files *s = (const struct segment_files *)b->log->files;
    const struct krc_manifest_file *file = s->extents.list->file;
    const struct krc_batch_header *h = &b->last.header;
    struct krc_waypoint *w = &b->next;
    if (b->last.file_position != w->passed || (!h->control && h->max_timestamp >= b->earliest_ms)) {
        b->earliest_ms = 0;
        return;
    }
    struct krc_frame_place frame = {.at = w->passed};
    if (file->row.plain_bytes > 0)
        frame = krc_frame_reader_place_of(&s->frames, w->passed);
    if (h->magic == 2 && frame.at >= b->waypoint_at + KRC_WAYPOINT_BYTES)
        krc_waypoints_add(waypoints_of(s), file,
                          (struct krc_waypoint){h->base_offset, w->newest_ms,
                                                b->waypoint_at = frame.at, frame.plain_at,
                                                w->passed});
    w->newest_ms = h->control ? w->newest_ms : krc_greatest(w->newest_ms, h->max_timestamp);
    w->passed += h->size;
}

/* A file that is too short ends inside a batch.  That is no corruption: the gap will show the loss. */
static int read_past_torn_ends(struct segment_batches *b, krc_error *error)
{
    const struct segment_files *s = (const struct segment_files *)b->log->files;
    struct krc_damage damage;
    int rc = krc_reader_next(b->reader, &b->last, error);
    while (rc == KRC_E_CORRUPT && s->extents.list[s->current].file->state == KRC_ARCHIVED_SHORT) {
        KRC_TRY(krc_reader_resync(b->reader, &damage, error));
        rc = krc_reader_next(b->reader, &b->last, error);
    }
    return rc;
}

static int next_of_segments(struct krc_batches *batches, struct krc_batch_view *batch,
                            krc_error *error)
{
    struct segment_batches *b = (struct segment_batches *)batches;
    krc_error *damage = &((struct segment_files *)b->log->files)->bytes.damage;
    int rc = b->held >= 0 ? b->held : read_past_torn_ends(b, error);
    KRC_TRY(rc);
    b->held = damage->code < 0 ? rc : -1;
    if (damage->code < 0) {
        *error = *damage;
        damage->code = KRC_OK;
        return KRC_E_CORRUPT;
    }
    if (rc == 1 && b->earliest_ms > 0)
        pass_early_batch(b);
    if (rc == 1)
        *batch = (struct krc_batch_view){b->last.header, b->last.bytes,
                                         b->last.chunk->data + b->last.chunk->len, b->last.chunk};
    b->base.has_more = rc == 1 && batch->bytes + batch->header.size < batch->end;
    return rc;
}

static int skip_in_segments(struct krc_batches *batches, int64_t *to, krc_error *error)
{
    struct segment_batches *b = (struct segment_batches *)batches;
    struct krc_damage damage = {.to = -1};
    int rc = b->held >= 0 ? KRC_OK : krc_reader_resync(b->reader, &damage, error);
    *to = damage.to;
    return rc;
}

static void explain_segment(const struct krc_batches *batches, krc_error *error)
{
    const struct segment_batches *b = (const struct segment_batches *)batches;
    krc_log_batch_locate_error(b->log, &b->last, error);
}

static void close_segment_batches(struct krc_batches *batches)
{
    struct segment_batches *b = (struct segment_batches *)batches;
    krc_reader_close(b->reader);
    krc_log_close(b->log);
    free(b);
}

int krc_segment_batches_open(struct krc_batches **batches, const struct krc_batches_plan *plan,
                             krc_error *error)
{
    static const struct krc_batches_ops ops = {next_of_segments, skip_in_segments, explain_segment,
                                               close_segment_batches};
    const struct krc_extent first = plan->extents.list[0];
    struct segment_batches *b = malloc(sizeof *b);
    if ((*batches = (struct krc_batches *)b) == NULL) {
        free(plan->extents.list);
        return krc_fail_nomem(error, sizeof *b);
    }
    const struct krc_waypoint w =
        krc_waypoint_before(&plan->prefetch->waypoints, first.file, first.from, plan->earliest_ms);
    int64_t from = krc_greatest(first.from, w.offset);
    *b = (struct segment_batches){.base.ops = &ops,
                                  .held = -1,
                                  .earliest_ms = plan->earliest_ms,
                                  .next = w,
                                  .waypoint_at = w.at};
    KRC_TRY(krc_segment_log_open(&b->log, plan, error));
    KRC_TRY(krc_reader_open(&b->reader, b->log, plan->config->max_message_bytes, error));
    return from > first.file->row.first_offset ? krc_reader_seek(b->reader, from, error) : KRC_OK;
}
