/*
 * Finds the records of an archive by their timestamps.
 *
 * Files of earlier releases have no times in the manifest, so each of them is read.
 */
#include "archive/reading/times.h"

#include "base/bytes.h"
#include "kafka/records/records.h"

struct time_scan {
    const struct krc_archive_search *search;
    int64_t after_ms;  /* only later records count */
    bool wants_newest; /* each one that is found raises that */
    enum krc_range_edge edge;
    int64_t found; /* -1: none */
    struct krc_buffer scratch;
};

static int scan_batch(struct time_scan *s, const struct krc_extent *e,
                      const struct krc_batch_view *batch, krc_error *error)
{
    const krc_config *config = s->search->config;
    struct krc_records records;
    struct krc_record record;
    if (batch->header.control || batch->header.max_timestamp <= s->after_ms)
        return KRC_OK;
    int rc = krc_records_open(&records, batch->bytes, &batch->header, s->search->codecs,
                              (size_t)config->max_decompressed_bytes, &s->scratch, error);
    while (rc >= 0 && (s->found < 0 || s->wants_newest) && krc_records_next(&records, &record))
        if (record.timestamp_ms > s->after_ms && record.offset >= e->from &&
            record.offset < e->to) {
            s->found = record.offset;
            s->after_ms = record.timestamp_ms;
        }
    return rc == KRC_E_CORRUPT && config->skip_corrupt ? KRC_OK : rc;
}

static int scan_batches(struct time_scan *s, const struct krc_extent *e,
                        struct krc_batches *batches, krc_error *error)
{
    struct krc_batch_view batch;
    int64_t to;
    int rc;
    while ((s->found < 0 || s->wants_newest) &&
           (rc = batches->ops->next(batches, &batch, error)) != 0) {
        if (rc == KRC_E_CORRUPT && s->search->config->skip_corrupt)
            rc = batches->ops->skip(batches, &to, error);
        else if (rc == 1 && (rc = scan_batch(s, e, &batch, error)) < 0)
            batches->ops->explain(batches, error);
        KRC_TRY(rc);
    }
    return KRC_OK;
}

static int scan_extent(struct time_scan *s, const struct krc_extent *e, krc_error *error)
{
    const struct krc_archived_partition *p = s->search->partition;
    struct krc_batches *batches;
    if (e->file->storage == NULL)
        return KRC_OK;
    KRC_TRY(krc_manifest_check_readable(e->file->manifest, false, error));
    struct krc_extent *only = malloc(sizeof *only);
    if (only == NULL)
        return krc_fail_nomem(error, sizeof *only);
    *only = *e;
    const struct krc_batches_plan plan = {&p->place,
                                          s->search->config,
                                          p->prefetch,
                                          {only, 1},
                                          .codecs = s->search->codecs,
                                          .earliest_ms = s->after_ms + (s->after_ms < INT64_MAX)};
    int rc = krc_batches_open(&batches, &plan, error);
    if (rc >= 0)
        rc = scan_batches(s, e, batches, error);
    krc_batches_close(batches);
    krc_buffer_free(&s->scratch);
    return rc;
}

static bool may_be_later(const struct krc_stored_file *row, int64_t ms)
{
    return row->records != 0 && (row->max_time_ms < 0 || row->max_time_ms > ms);
}

/* Whether the extent begins with a record that is later.  A segment may begin with markers. */
static bool begins_later(const struct krc_extent *e, int64_t ms)
{
    return e->file->row.min_time_ms > ms && e->file->row.min_time_ms >= 0;
}

/* Moves a start back over the losses that directly precede it. */
static int64_t include_losses(const struct krc_archived_partition *p, int64_t offset)
{
    int64_t from = p->start;
    for (size_t i = 0; i < p->read_count && p->read[i].from < offset; i++)
        from = p->read[i].to;
    return krc_least(krc_greatest(from, p->start), offset);
}

/* Searches the extents that begin in a range. */
typedef int extent_search_fn(struct time_scan *s, const struct krc_archived_partition *p,
                             struct krc_offset_range range, krc_error *error);

static bool is_worth_a_look(const struct time_scan *s, const struct krc_extent *e,
                            struct krc_offset_range range)
{
    return e->from >= range.from && e->from < range.to && may_be_later(&e->file->row, s->after_ms);
}

/* Looks up its most promising file.  The others get smaller stand-ins, so the recursion ends. */
static int search_stand_in(struct time_scan *s, const struct krc_archived_partition *p,
                           const struct krc_extent *e, extent_search_fn *search, krc_error *error)
{
    const struct krc_manifest_scope scope = {{e->from, e->to},
                                             s->wants_newest ? e->file->span.max_time_ms
                                                             : s->after_ms + 1,
                                             .until_ms = INT64_MAX,
                                             .enough = 1};
    struct krc_archive_window *window;
    int rc = krc_archive_window_open(&window, p, &scope, error);
    if (rc >= 0)
        rc = search(s, &window->log, scope.offsets, error);
    krc_archive_window_close(window);
    return rc;
}

static int search_first(struct time_scan *s, const struct krc_archived_partition *p,
                        struct krc_offset_range range, krc_error *error)
{
    for (size_t i = 0; i < p->extents.count && p->extents.list[i].from < s->found; i++) {
        const struct krc_extent *e = &p->extents.list[i];
        struct time_scan scan = {s->search, s->after_ms, .found = -1};
        if (!is_worth_a_look(s, e, range))
            continue;
        if (e->file->state == KRC_ARCHIVED_SKIPPED &&
            (s->edge == KRC_RANGE_START || !begins_later(e, s->after_ms))) {
            KRC_TRY(search_stand_in(s, p, e, search_first, error));
            continue;
        }
        if (begins_later(e, s->after_ms) &&
            (s->edge == KRC_RANGE_END || !e->file->manifest->settings.has_segments))
            scan.found = e->from;
        else
            KRC_TRY(scan_extent(&scan, e, error));
        if (scan.found < 0 && s->edge == KRC_RANGE_START && krc_file_lack(e->file) != NULL)
            scan.found = e->file->storage == NULL ? e->from : e->to - 1;
        if (scan.found >= 0)
            s->found = krc_least(s->found, scan.found);
    }
    return KRC_OK;
}

int krc_archived_find_time(const struct krc_archive_search *search, int64_t timestamp_ms,
                           enum krc_range_edge edge, int64_t *offset, krc_error *error)
{
    const struct krc_archived_partition *p = search->partition;
    struct time_scan scan = {search, timestamp_ms > 0 ? timestamp_ms - 1 : -1, .edge = edge,
                             .found = p->end};
    KRC_TRY(search_first(&scan, p, KRC_ALL_FILES.offsets, error));
    *offset = edge == KRC_RANGE_START ? include_losses(p, scan.found) : scan.found;
    return KRC_OK;
}

static int search_newest(struct time_scan *s, const struct krc_archived_partition *p,
                         struct krc_offset_range range, krc_error *error)
{
    for (size_t i = 0; i < p->extents.count; i++) {
        const struct krc_extent *e = &p->extents.list[i];
        const struct krc_stored_file *row = &e->file->row;
        if (is_worth_a_look(s, e, range) && krc_file_lack(e->file) == NULL &&
            row->first_offset == e->from && row->last_offset < e->to)
            s->after_ms = krc_greatest(s->after_ms, row->max_time_ms - 1);
    }
    for (size_t i = 0; i < p->extents.count; i++) {
        const struct krc_extent *e = &p->extents.list[i];
        if (is_worth_a_look(s, e, range))
            KRC_TRY(e->file->state == KRC_ARCHIVED_SKIPPED
                        ? search_stand_in(s, p, e, search_newest, error)
                        : scan_extent(s, e, error));
    }
    return KRC_OK;
}

int krc_archived_find_newest(const struct krc_archive_search *search, int64_t *offset,
                             krc_error *error)
{
    struct time_scan scan = {search, .after_ms = -1, .wants_newest = true, .found = -1};
    int rc = search_newest(&scan, search->partition, KRC_ALL_FILES.offsets, error);
    *offset = scan.found;
    return rc;
}

int krc_archived_date_file(const struct krc_archive_search *search, struct krc_manifest_file *file,
                           int64_t *max_time_ms, krc_error *error)
{
    const struct krc_extent all = {file, file->row.first_offset, .to = INT64_MAX};
    struct time_scan scan = {search, .after_ms = -1, .wants_newest = true, .found = -1};
    int rc = scan_extent(&scan, &all, error);
    *max_time_ms = scan.after_ms;
    return rc;
}
