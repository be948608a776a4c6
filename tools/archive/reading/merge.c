/*
 * Merges the records of several files of JSON lines in offset order.
 *
 * A file is begun when the merge reaches its first offset.  If very many overlap, the readers that are
 * needed last are parked, so each file is read and decompressed only once.
 */
#include "archive/reading/merge.h"

#include "archive/reading/own_line.h"
#include "base/bytes.h"

struct krc_merged_file {
    struct krc_merge *merge;
    const struct krc_extent *extent;
    int64_t offset; /* of the next record; without `has_record`, perhaps a lower one */
    int64_t taken;  /* lines before that record */
    bool has_record;
    struct krc_json_record parsed;
    struct krc_line_reader *reader; /* NULL: it is not open yet */
    int64_t at;                     /* the reader's next byte */
    bool has_failed_input;          /* a parked reader returns that error later */
    bool is_unreadable;             /* the error is about its bytes, and names the file */
};

static int by_next_offset(const void *left, const void *right)
{
    const struct krc_merged_file *a = left, *b = right;
    return krc_order_int64(&a->offset, &b->offset);
}

static size_t index_of_file(const struct krc_merged_file *f)
{
    return (size_t)(f->extent - f->merge->extents.list);
}

static int read_proven(void *file, uint8_t *to, size_t len, krc_error *error)
{
    struct krc_merged_file *f = file;
    len = (size_t)krc_least((int64_t)len, krc_readable_bytes(f->extent->file) - f->at);
    int rc = krc_check_interrupt(f->merge->bytes.interrupt, "reading an archive", error);
    if (rc >= 0)
        rc = krc_checked_read(&f->merge->bytes, index_of_file(f), f->at, to, len, error);
    f->has_failed_input = rc < 0;
    f->at += (int64_t)len;
    return rc < 0 ? rc : (int)len;
}

static void release_input(struct krc_merge *m, const struct krc_merged_file *f)
{
    for (size_t i = 0; i < m->unparked_count; i++)
        if (m->unparked[i] == f)
            m->unparked[i] = m->unparked[--m->unparked_count];
    krc_checked_leave(&m->bytes, index_of_file(f));
}

static int make_room_for_reader(struct krc_merge *m, krc_error *error)
{
    if (m->unparked_count < KRC_UNPARKED_READERS_MAX)
        return KRC_OK;
    struct krc_merged_file *last = m->unparked[0];
    for (size_t i = 1; i < m->unparked_count; i++)
        last = m->unparked[i]->offset > last->offset ? m->unparked[i] : last;
    KRC_TRY(krc_line_reader_park(last->reader, &m->scratch, error));
    release_input(m, last);
    return KRC_OK;
}

/* Only these checks protect a file without a checksum. */
static int check_line(const struct krc_merged_file *f, krc_error *error)
{
    const struct krc_stored_file *row = &f->extent->file->row;
    int64_t offset = f->parsed.record.offset;
    if (f->parsed.partition == row->partition && strcmp(f->parsed.topic, row->topic) == 0 &&
        offset >= row->first_offset && (row->last_offset < 0 || offset <= row->last_offset))
        return KRC_OK;
    return krc_fail(error, KRC_E_CORRUPT, "offset %lld of %s-%d does not belong in this file",
                    (long long)offset, f->parsed.topic, (int)f->parsed.partition);
}

/*
 * Whether the current line needs no parsing, because so many lines follow it that its offset is before
 * the extent.  The first line is always parsed: it shows whether offsets may repeat, as in Kafka 0.7.
 */
static bool is_surely_before_extent(const struct krc_merged_file *f)
{
    const struct krc_stored_file *row = &f->extent->file->row;
    return f->offset < f->extent->from && f->parsed.timestamp_type != KRC_NO_TIMESTAMP &&
           row->checksum.is_known && row->last_offset >= 0 && f->taken < row->records &&
           row->last_offset - (row->records - 1 - f->taken) < f->extent->from;
}

/* Returns the position of the file's last lines, or 0.  Reading in order will report any error. */
static int64_t find_last_lines(struct krc_merged_file *f, int64_t lines)
{
    uint8_t piece[16 << 10];
    krc_error ignored;
    for (int64_t at = f->extent->file->row.bytes; at > 0;) {
        size_t len = (size_t)krc_least(at, sizeof piece);
        at -= (int64_t)len;
        if (krc_checked_read(&f->merge->bytes, index_of_file(f), at, piece, len, &ignored) < 0)
            break;
        while (len > 0)
            if (piece[--len] == '\n' && lines-- == 0)
                return at + (int64_t)len + 1;
    }
    return 0;
}

/* The last lines of a local text are found sooner from its end.  All of it is still checked. */
static int jump_to_last_lines(struct krc_merged_file *f, krc_error *error)
{
    enum { LEAST_SAVING = 32 };
    const struct krc_manifest_file *file = f->extent->file;
    int64_t lines = file->row.last_offset - f->extent->from + 1, at;
    if (lines < 0 || lines > file->row.records / LEAST_SAVING || file->size < file->row.bytes ||
        krc_storage_has(file->storage, KRC_HAS_SERVER) || file->manifest->settings.is_compressed ||
        (at = find_last_lines(f, lines)) == 0)
        return KRC_OK;
    f->at = at;
    f->taken = file->row.records - lines;
    krc_line_reader_close(f->reader);
    return krc_line_reader_open(&f->reader, read_proven, f, error);
}

/* Reads the first line that may be late enough.  The checksum has shown that krc wrote those before it. */
static int pass_early_lines(struct krc_merged_file *f, struct krc_waypoint w,
                            struct krc_bytes *line, krc_error *error)
{
    for (int64_t ms;; f->taken++) {
        int64_t unused = krc_line_reader_unused(f->reader), at = f->at - unused;
        int rc = krc_line_reader_next(f->reader, line, error);
        if (rc != 1 || !krc_peek_at_own_line(*line, &w.offset, &ms))
            return rc;
        if (unused >= 0 && at >= w.at + KRC_WAYPOINT_BYTES) {
            w.at = at;
            w.passed = f->taken;
            krc_waypoints_add(&f->merge->bytes.fetcher.shared->waypoints, f->extent->file, w);
        }
        if (ms >= f->merge->earliest_ms)
            return 1;
        w.newest_ms = krc_greatest(w.newest_ms, ms);
    }
}

static int read_first_line(struct krc_merged_file *f, struct krc_bytes *line, krc_error *error)
{
    struct krc_merge *m = f->merge;
    const struct krc_manifest_file *file = f->extent->file;
    const struct krc_waypoint w = krc_waypoint_before(&m->bytes.fetcher.shared->waypoints, file,
                                                      f->extent->from, m->earliest_ms);
    m->unparked[m->unparked_count++] = f;
    f->at = w.at;
    f->taken = w.passed;
    krc_checked_skip_to(&m->bytes, index_of_file(f), w.at);
    KRC_TRY(krc_line_reader_open(&f->reader, read_proven, f, error));
    return m->earliest_ms > 0 && file->row.checksum.is_known && file->size >= file->row.bytes
               ? pass_early_lines(f, w, line, error)
               : krc_line_reader_next(f->reader, line, error);
}

static int read_next_line(struct krc_merged_file *f, struct krc_bytes *line, krc_error *error)
{
    if (f->taken == 1 && is_surely_before_extent(f))
        KRC_TRY(jump_to_last_lines(f, error));
    return krc_line_reader_next(f->reader, line, error);
}

static int read_line(struct krc_merged_file *f, struct krc_bytes *line, krc_error *error)
{
    int rc = f->reader == NULL ? read_first_line(f, line, error) : read_next_line(f, line, error);
    f->is_unreadable = rc < 0 && f->has_failed_input;
    return rc;
}

/* 1: the file has another record in its extent. */
static int parse_next_line(struct krc_merged_file *f, krc_error *error)
{
    const struct krc_manifest_file *file = f->extent->file;
    struct krc_bytes line;
    int rc;
    for (; (rc = read_line(f, &line, error)) == 1; f->taken++) {
        if (is_surely_before_extent(f))
            continue;
        KRC_TRY(krc_json_record_parse(&f->parsed, line, file->manifest->settings.is_base64, error));
        KRC_TRY(check_line(f, error));
        f->offset = f->parsed.record.offset;
        if (f->offset >= f->extent->from)
            return f->offset < f->extent->to;
    }
    if (rc == 0 && file->row.records >= 0 && f->taken != file->row.records)
        return krc_fail(error, KRC_E_CORRUPT,
                        "the file ends too early: %s counts %lld records in it",
                        file->manifest->path, (long long)file->row.records);
    return rc;
}

static void close_file(struct krc_merged_file *f)
{
    krc_line_reader_close(f->reader);
    krc_json_record_free(&f->parsed);
    free(f);
}

/* A file that is too short ends inside a line.  That is no corruption: the gap will show the loss. */
static int give_up_first_file(struct krc_merge *m, int rc, krc_error *error)
{
    struct krc_merged_file *f = krc_heap_take(&m->files);
    if (rc == KRC_E_CORRUPT && !f->is_unreadable && f->extent->file->state == KRC_ARCHIVED_SHORT)
        rc = KRC_OK;
    if (rc < 0 && !f->is_unreadable)
        krc_error_in(error, "%s, line %lld", f->extent->file->path, (long long)f->taken + 1);
    release_input(m, f);
    close_file(f);
    return rc;
}

static int advance_first_file(struct krc_merge *m, krc_error *error)
{
    struct krc_merged_file *f = krc_heap_first(&m->files);
    if (f->reader == NULL)
        KRC_TRY(make_room_for_reader(m, error));
    int rc = parse_next_line(f, error);
    if (rc <= 0)
        return give_up_first_file(m, rc, error);
    f->has_record = true;
    krc_heap_reorder(&m->files);
    return KRC_OK;
}

static int begin_next_file(struct krc_merge *m, krc_error *error)
{
    const struct krc_extent *extent = &m->extents.list[m->begun++];
    struct krc_merged_file *f = malloc(sizeof *f);
    if (f == NULL)
        return krc_fail_nomem(error, sizeof *f);
    *f = (struct krc_merged_file){m, extent, .offset = extent->from};
    int rc = krc_heap_add(&m->files, f, error);
    if (rc < 0)
        free(f);
    return rc;
}

/* In Kafka 0.7, which has no timestamps, the records of a compressed set share an offset. */
static int take_next_record(struct krc_merge *m, const struct krc_json_record **record,
                            krc_error *error)
{
    struct krc_merged_file *f = krc_heap_first(&m->files);
    bool may_repeat = f->parsed.timestamp_type == KRC_NO_TIMESTAMP && f->taken > 0;
    if (f->offset < m->last_offset || (f->offset == m->last_offset && !may_repeat))
        return krc_fail(
            error, KRC_E_CORRUPT,
            "offset %lld follows offset %lld of its partition, so the records are out of order",
            (long long)f->offset, (long long)m->last_offset);
    m->last_offset = f->offset;
    f->taken++;
    f->has_record = false;
    *record = &f->parsed;
    return KRC_OK;
}

int krc_merge_next(struct krc_merge *m, const struct krc_json_record **record, krc_error *error)
{
    for (;;) {
        const struct krc_merged_file *f = krc_heap_first(&m->files);
        if (m->begun < m->extents.count &&
            (f == NULL || m->extents.list[m->begun].from <= f->offset))
            KRC_TRY(begin_next_file(m, error));
        else if (f == NULL)
            return 0;
        else if (!f->has_record)
            KRC_TRY(advance_first_file(m, error));
        else if (take_next_record(m, record, error) == KRC_OK)
            return 1;
        else
            KRC_TRY(give_up_first_file(m, KRC_E_CORRUPT, error));
    }
}

bool krc_merge_is_between_files(const struct krc_merge *m)
{
    const struct krc_merged_file *f = krc_heap_first(&m->files);
    return m->files.count == 1 && f->taken == f->extent->file->row.records;
}

int krc_merge_open(struct krc_merge *m, const struct krc_batches_plan *plan, krc_error *error)
{
    *m = (struct krc_merge){plan->extents, .files.order = by_next_offset, .last_offset = -1,
                            .earliest_ms = plan->earliest_ms};
    return krc_checked_open(&m->bytes, plan->prefetch, m->extents, &plan->config->interrupt, error);
}

void krc_merge_close(struct krc_merge *m)
{
    for (size_t i = 0; i < m->files.count; i++)
        close_file(m->files.members[i]);
    krc_checked_close(&m->bytes);
    krc_scratch_free(m->scratch);
    free(m->files.members);
    free(m->extents.list);
}
