/*
 * Merges the records of several files of JSON lines in offset order.
 *
 * A file is begun when the merge reaches its first offset.  If very many overlap, those that are needed
 * last are closed, and later read again up to their line.
 */
#include "archive/reading/merge.h"

#include "archive/reading/line_reader.h"
#include "base/bytes.h"
#include "base/vec.h"

enum { OPEN_FILES_MAX = 64 };

struct krc_merged_file {
    struct krc_merge *merge;
    const struct krc_extent *extent;
    int64_t offset; /* of the next record; without `has_record`, perhaps a lower one */
    int64_t taken;  /* lines before that record */
    bool has_record;
    struct krc_json_record parsed;
    struct krc_line_reader *reader; /* NULL: it is not open */
    int64_t at;                     /* the reader's next byte */
    bool is_unreadable;             /* the error is about its bytes, and names the file */
};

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
    f->is_unreadable = rc < 0;
    f->at += (int64_t)len;
    return rc < 0 ? rc : (int)len;
}

static void suspend_file(struct krc_merged_file *f)
{
    f->merge->open -= f->reader != NULL;
    krc_line_reader_close(f->reader);
    krc_json_record_free(&f->parsed);
    f->reader = NULL;
    f->has_record = false;
}

static int resume_file(struct krc_merged_file *f, krc_error *error)
{
    struct krc_merge *m = f->merge;
    struct krc_bytes line;
    for (size_t i = 0; m->open >= OPEN_FILES_MAX; i++)
        suspend_file(m->files[i]);
    f->at = 0;
    int rc = krc_line_reader_open(&f->reader, read_proven, f, error);
    m->open += f->reader != NULL;
    for (int64_t i = 0; rc >= 0 && i < f->taken; i++)
        rc = krc_line_reader_next(f->reader, &line, error);
    return rc;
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

/* 1: the file has another record in its extent. */
static int parse_next_line(struct krc_merged_file *f, krc_error *error)
{
    const struct krc_manifest_file *file = f->extent->file;
    struct krc_bytes line;
    int rc;
    if (f->reader == NULL)
        KRC_TRY(resume_file(f, error));
    for (; (rc = krc_line_reader_next(f->reader, &line, error)) == 1; f->taken++) {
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

static void end_last_file(struct krc_merge *m)
{
    struct krc_merged_file *f = m->files[--m->count];
    suspend_file(f);
    krc_checked_leave(&m->bytes, index_of_file(f));
    free(f);
}

/* A file that is too short ends inside a line.  That is no corruption: the gap will show the loss. */
static int give_up_last_file(struct krc_merge *m, int rc, krc_error *error)
{
    const struct krc_merged_file *f = m->files[m->count - 1];
    if (rc == KRC_E_CORRUPT && !f->is_unreadable && f->extent->file->state == KRC_ARCHIVED_SHORT)
        rc = KRC_OK;
    if (rc < 0 && !f->is_unreadable)
        krc_error_in(error, "%s, line %lld", f->extent->file->path, (long long)f->taken + 1);
    end_last_file(m);
    return rc;
}

static int advance_last_file(struct krc_merge *m, krc_error *error)
{
    size_t at = m->count - 1;
    struct krc_merged_file *f = m->files[at];
    int rc = parse_next_line(f, error);
    if (rc <= 0)
        return give_up_last_file(m, rc, error);
    f->has_record = true;
    for (; at > 0 && m->files[at - 1]->offset < f->offset; at--)
        m->files[at] = m->files[at - 1];
    m->files[at] = f;
    return KRC_OK;
}

static int begin_next_file(struct krc_merge *m, krc_error *error)
{
    const struct krc_extent *extent = &m->extents.list[m->begun++];
    KRC_TRY(KRC_GROW(m->files, m->count, error));
    struct krc_merged_file *f = malloc(sizeof *f);
    if (f == NULL)
        return krc_fail_nomem(error, sizeof *f);
    *f = (struct krc_merged_file){m, extent, .offset = extent->from};
    m->files[m->count++] = f;
    return KRC_OK;
}

/* In Kafka 0.7, which has no timestamps, the records of a compressed set share an offset. */
static int take_next_record(struct krc_merge *m, const struct krc_json_record **record,
                            krc_error *error)
{
    struct krc_merged_file *f = m->files[m->count - 1];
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
        const struct krc_merged_file *f = m->count > 0 ? m->files[m->count - 1] : NULL;
        if (m->begun < m->extents.count &&
            (f == NULL || m->extents.list[m->begun].from <= f->offset))
            KRC_TRY(begin_next_file(m, error));
        else if (f == NULL)
            return 0;
        else if (!f->has_record)
            KRC_TRY(advance_last_file(m, error));
        else if (take_next_record(m, record, error) == KRC_OK)
            return 1;
        else
            KRC_TRY(give_up_last_file(m, KRC_E_CORRUPT, error));
    }
}

bool krc_merge_is_between_files(const struct krc_merge *m)
{
    return m->count == 1 && m->files[0]->taken == m->files[0]->extent->file->row.records;
}

int krc_merge_open(struct krc_merge *m, const struct krc_batches_plan *plan, krc_error *error)
{
    *m = (struct krc_merge){plan->extents, .last_offset = -1};
    return krc_checked_open(&m->bytes, plan->prefetch, m->extents, &plan->config->interrupt, error);
}

void krc_merge_close(struct krc_merge *m)
{
    for (size_t i = 0; i < m->count; i++) {
        suspend_file(m->files[i]);
        free(m->files[i]);
    }
    krc_checked_close(&m->bytes);
    free(m->files);
    free(m->extents.list);
}
