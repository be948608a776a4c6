/*
 * Reads an archived partition as a source.  The manifest gives the log's range and gaps.
 * Transaction markers are checked only if the replay also read uncommitted batches.
 */
#include "archive/source/archive_source.h"

#include <stdio.h>
#include <string.h>

#include "archive/lock_note.h"
#include "archive/reading/times.h"
#include "archive/source/remarks.h"
#include "archive/source/tombstones.h"
#include "base/bytes.h"
#include "base/kind.h"
#include "consumer/source/time_rule.h"

enum { FIRST_WINDOW_FILES = 16, WINDOW_FILES_MAX = 1024 };

static struct archive_source *archive_of(struct krc_source *source)
{
    return (struct archive_source *)source;
}

static const struct archive_source *const_archive_of(const struct krc_source *source)
{
    return (const struct archive_source *)source;
}

static bool needs_markers(const struct krc_archived_partition *p)
{
    const struct krc_archive_settings *settings = &p->history->manifest->settings;
    return settings->has_segments && !settings->is_committed;
}

static int64_t end_of_reading(const struct archive_source *s)
{
    return s->base.until < 0 ? s->partition->end : krc_least(s->base.until, s->partition->end);
}

/* ---- Fetching -------------------------------------------------------------------------------- */

static void close_files(struct archive_source *s)
{
    struct krc_log *log = s->ahead.log;
    krc_lookahead_free(&s->ahead);
    krc_log_close(log);
    krc_batches_close(s->batches);
    krc_archive_window_close(s->window);
    s->batches = NULL;
    s->window = NULL;
    s->has_batch = false;
    s->postponed.code = KRC_OK;
}

static const struct krc_archived_partition *known_files(const struct archive_source *s)
{
    return s->window != NULL ? &s->window->log : s->partition;
}

static int look_up_files(struct archive_source *s, struct krc_offset_range range, krc_error *error)
{
    const struct krc_manifest_scope scope = {range, .until_ms = INT64_MAX,
                                             .enough = s->window_files};
    if (krc_archived_known_until(s->partition, range) > range.from)
        return KRC_OK;
    s->window_files = krc_least(8 * s->window_files, WINDOW_FILES_MAX);
    return krc_archive_window_open(&s->window, s->partition, &scope, error);
}

static int open_files(struct archive_source *s, int64_t position, bool settled, krc_error *error)
{
    struct krc_offset_range range = {position, end_of_reading(s)};
    struct krc_batches_plan plan;
    struct krc_log *log;
    close_files(s);
    if (!s->base.filter.read_uncommitted) {
        KRC_TRY(krc_archived_open_log(&log, s->partition, (struct krc_offset_range){0, position},
                                      error));
        krc_lookahead_init(&s->ahead, log, s->base.config->skip_corrupt);
        KRC_TRY(krc_lookahead_begin(&s->ahead, position, settled, &s->stable, error));
    }
    KRC_TRY(look_up_files(s, range, error));
    KRC_TRY(krc_archived_plan(known_files(s), s->base.config, &range, &plan, error));
    plan.codecs = s->base.codecs;
    plan.codec = s->codec;
    s->limit = range.to;
    return plan.extents.count > 0 ? krc_batches_open(&s->batches, &plan, error) : KRC_OK;
}

/* If no batch follows, the gap goes on beyond the end of the reading.  Only that shows the loss in a file
 * that is truncated. */
static struct krc_archive_gap judge_read_gap(const struct archive_source *s, int64_t from,
                                             int64_t to)
{
    const struct krc_archived_partition *p = known_files(s);
    enum krc_gap_setting setting = (enum krc_gap_setting)s->base.config->log_gaps;
    struct krc_archive_gap gap = {0};
    if (!s->has_batch)
        gap = krc_archived_judge_gap(p, (struct krc_offset_range){from, p->end}, setting, s->wish);
    if (gap.file == NULL || gap.file->state != KRC_ARCHIVED_SHORT)
        return krc_archived_judge_gap(p, (struct krc_offset_range){from, to}, setting, s->wish);
    gap.to = krc_least(gap.to, to);
    return gap;
}

static void explain_lost_file(struct krc_item *item, const struct krc_archive_gap *gap)
{
    const char *lack = krc_file_lack(gap->file);
    snprintf(item->why, sizeof item->why, "offsets %lld to %lld are lost, because %.350s %s: %s",
             (long long)item->from, (long long)gap->to - 1, gap->file->path,
             lack != NULL ? lack : "is damaged", gap->rule->why);
    if (lack != NULL)
        item->missing_file = gap->file->path;
}

static int pass_archive_gap(struct krc_source *source, struct krc_item *item, int64_t to,
                            krc_error *error)
{
    struct archive_source *s = archive_of(source);
    const struct krc_archived_partition *p = known_files(s);
    const struct krc_archive_gap gap = judge_read_gap(s, item->from, to);
    long long first = item->from, last = gap.to - 1;
    (void)error;
    if (gap.rule->facts == KRC_FACT_PRUNED && item->from == s->sought)
        s->start = gap.to;
    krc_set_passed(item, gap.to, krc_gap_fate(gap.rule->verdict));
    if (gap.file != NULL)
        explain_lost_file(item, &gap);
    else if (gap.rule->why != NULL)
        snprintf(item->why, sizeof item->why,
                 "%.150s lacks %lld offsets of %.150s-%d, %lld to %lld: %s",
                 p->history->manifest->storage->location, last - first + 1, p->place.topic,
                 (int)p->place.partition, first, last, gap.rule->why);
    return KRC_ANSWERED;
}

/* A transaction that was young at the replay's last run is not stuck, however old the archive is. */
static int judge_transaction(struct archive_source *s, krc_error *error)
{
    if (!s->base.has_judged_end || krc_log_is_judged(&s->verdict))
        return KRC_OK;
    return krc_judge_log(&s->verdict, s->ahead.log, s->stable, end_of_reading(s),
                         krc_last_run_ms(s->partition->history->manifest->storage),
                         s->base.config->transaction_stuck_ms, error);
}

static int decide_by_marker(struct krc_source *source, const struct krc_batch_header *header,
                            krc_error *error)
{
    struct archive_source *s = archive_of(source);
    int found = krc_lookahead_fate(&s->ahead, header, error);
    if (found != KRC_TXN_UNDECIDED)
        return found;
    s->stable = header->base_offset;
    KRC_TRY(judge_transaction(s, error));
    return found;
}

static void explain_archived(struct krc_source *source, krc_error *error)
{
    archive_of(source)->batches->ops->explain(archive_of(source)->batches, error);
}

static int skip_damaged(struct archive_source *s, struct krc_item *item, krc_error *error)
{
    int64_t to;
    snprintf(item->why, sizeof item->why, "%.500s", error->message);
    KRC_TRY(s->batches->ops->skip(s->batches, &to, error));
    krc_set_passed(item, to > item->from ? krc_least(to, s->limit) : item->from, KRC_SKIPPED);
    return KRC_OK;
}

/* A segment has whole batches, so it may have records that were deleted before the replay came. */
static int read_item(struct archive_source *s, struct krc_item *item, krc_error *error)
{
    int64_t change;
    int rc = s->batches != NULL && krc_archived_was_read(s->partition, item->from, &change);
    if (s->postponed.code < 0)
        rc = krc_return(s->postponed.code, &s->postponed, error);
    s->postponed.code = KRC_OK;
    while (rc == 1 && (!s->has_batch || s->batch.header.last_offset < item->from)) {
        rc = s->batches->ops->next(s->batches, &s->batch, error);
        s->has_batch = rc == 1;
    }
    if (rc == KRC_E_CORRUPT && s->base.config->skip_corrupt)
        return skip_damaged(s, item, error);
    KRC_TRY(rc);
    if (rc == 0)
        return pass_archive_gap(&s->base, item, s->limit, error);
    item->batch = s->batch;
    krc_item_show(item, s->limit);
    return KRC_OK;
}

/* The default history changes when one expires, and only a topic id tells of which an offset is. */
static int check_history_of(const struct krc_archived_partition *p, int64_t offset,
                            krc_error *error)
{
    if (!p->is_default_history || offset <= p->start)
        return KRC_OK;
    for (const struct krc_manifest_history *h = p->history; h->cause != KRC_HISTORY_FIRST; h--)
        if (krc_beginning_of(h) != KRC_BEGAN_AS_FULL_COPY && offset > h->account.from &&
            offset <= h[-1].account.to &&
            krc_same_or_unknown(&h[-1].topic_id, &p->history->topic_id))
            return krc_fail(error, KRC_E_AMBIGUOUS,
                            "offset %lld of %s-%d may be from history %d (the log before a "
                            "truncation), which has expired: read from the beginning, or set "
                            "archive.history=%d to use the offset in that history",
                            (long long)offset, h->topic, (int)h->partition, (int)h[-1].number,
                            (int)p->history->number);
    return KRC_OK;
}

static int fill_item(struct archive_source *s, bool settled, struct krc_item *item,
                     krc_error *error)
{
    int64_t position = item->from;
    if (position != s->expected || s->limit > end_of_reading(s)) {
        s->limit = -1;
        s->wish = position == s->offered || s->base.config->archive_start_ms > 0
                      ? KRC_WANTS_WHAT_IS_KEPT
                      : KRC_WANTS_EACH_OFFSET;
        if (s->sought < 0 && s->wish == KRC_WANTS_EACH_OFFSET)
            KRC_TRY(check_history_of(s->partition, position, error));
        s->sought = position;
        s->window_files = FIRST_WINDOW_FILES;
        s->stable = INT64_MAX;
        s->verdict = (struct krc_log_verdict){0};
        s->delivered = position == s->partition->start ? 0 : -1;
    }
    if (position < s->start || position >= end_of_reading(s) || s->base.is_sated) {
        close_files(s); /* the source may stay open for long */
        s->limit = -1;
        return KRC_OK;
    }
    if (position >= s->limit)
        KRC_TRY(open_files(s, position, settled, error));
    return position < s->stable ? read_item(s, item, error) : judge_transaction(s, error);
}

/* The look-up ignores markers, but not the aborted records that some archives have. */
static int find_archived_time(const struct krc_archive_search *search, int64_t time_ms,
                              enum krc_range_edge edge, int64_t *offset, krc_error *error)
{
    const struct krc_archived_partition *p = search->partition;
    struct krc_source *own;
    KRC_TRY(krc_archived_find_time(search, time_ms, edge, offset, error));
    if (!needs_markers(p) || search->config->read_uncommitted)
        return KRC_OK;
    struct krc_time_scan scan = {time_ms, edge == KRC_RANGE_START, *offset, *offset, .end = p->end};
    KRC_TRY(krc_archive_source_new(&own, &p->place, search->config, search->codecs, error));
    archive_of(own)->offered = *offset;
    int rc = krc_time_scan_files(&scan, own, p->place.topic, p->place.partition, error);
    own->ops->close(own);
    *offset = krc_time_scan_result(&scan);
    return rc;
}

/* ---- Full copies ----------------------------------------------------------------------------- */

/* Finds a time in the copies from the index `first` on. */
static int find_time_in_copies(const struct archive_source *s, size_t first, int64_t time_ms,
                               enum krc_range_edge edge, int64_t *offset, krc_error *error)
{
    struct krc_archive_search search = {NULL, s->base.config, s->base.codecs};
    *offset = 0;
    do {
        search.partition = krc_copy_at(&s->copies, first, *offset);
        KRC_TRY(find_archived_time(&search, time_ms, edge, offset, error));
    } while (search.partition != s->copies.newest && *offset >= search.partition->end);
    return KRC_OK;
}

/*
 * Returns the first copy to read.  The newest copy is enough, unless the range ends before it was
 * made, or the reader continues in an earlier one.  A reader that has passed more compacted offsets
 * than a copy has was not reading that copy.
 */
static size_t first_copy_for(const struct archive_source *s)
{
    const struct krc_copies *c = &s->copies;
    size_t first = 0;
    if (s->base.until >= 0 && krc_copy_at(c, 0, s->base.until) != c->newest)
        return 0;
    if (!s->base.resumed.is_stored)
        return c->count;
    while (first < c->count && c->earlier[first].history->account.absent < s->base.resumed.absent)
        first++;
    return krc_copy_at(c, first, s->base.resumed.offset) != c->newest ? first : c->count;
}

/* Turns an end time into an offset, and chooses the copies if the reader has just begun. */
static int choose_course(struct archive_source *s, krc_error *error)
{
    int64_t until = s->base.until;
    if (krc_until_is_time(until))
        KRC_TRY(find_time_in_copies(s, 0, krc_until_time(until), KRC_RANGE_END, &until, error));
    s->base.until = until;
    if (s->course.state != KRC_COURSE_OPEN)
        return KRC_OK;
    s->course = (struct krc_copy_course){KRC_COURSE_CHOSEN, first_copy_for(s),
                                         .from = s->base.resumed.is_stored ? 0 : INT64_MAX};
    s->start = krc_copy_at(&s->copies, s->course.first, 0)->start;
    return KRC_OK;
}

static void enter_copy_at(struct archive_source *s, int64_t position)
{
    const struct krc_archived_partition *p = krc_copy_at(&s->copies, s->course.first, position);
    s->course.from = krc_least(s->course.from, position);
    if (p == s->partition)
        return;
    close_files(s);
    s->partition = p;
    s->expected = -1;
}

/* A tombstone can only have been missed among compacted offsets. */
static int check_course(struct archive_source *s, const struct krc_item *item, krc_error *error)
{
    struct krc_copy_course *c = &s->course;
    bool is_sparse = item->type == KRC_ITEM_RECORDS && item->delivered < item->to - item->from;
    if (is_sparse || (item->type == KRC_ITEM_PASSED && item->fate == KRC_ABSENT))
        c->last_gap = item->to;
    if (item->type != KRC_ITEM_END || c->state == KRC_COURSE_CHECKED || c->first == s->copies.count)
        return KRC_OK;
    const struct krc_tombstone_search search = {
        &s->copies, c->first, {c->from, c->last_gap}, s->base.codecs, krc_archive_source_new};
    KRC_TRY(krc_count_missed_tombstones(&search, &c->missed_tombstones, error));
    c->state = KRC_COURSE_CHECKED;
    return KRC_OK;
}

static int take_archived(struct krc_source *source, struct krc_item *item, int rc, krc_error *error)
{
    struct archive_source *s = archive_of(source);
    s->expected = rc < 0 ? -1 : item->to;
    KRC_TRY(rc);
    if (item->batch.bytes != NULL)
        s->has_batch = false;
    if (item->from < s->start || item->from > s->partition->end)
        item->type = KRC_ITEM_OUT_OF_RANGE;
    else if (item->type == KRC_ITEM_RECORDS && s->delivered >= 0)
        s->delivered += item->delivered;
    else if (item->type == KRC_ITEM_PASSED && (item->fate == KRC_LOST || item->fate == KRC_SKIPPED))
        s->delivered = -1;
    KRC_TRY(check_course(s, item, error));
    return KRC_ANSWERED;
}

static int show_archived(struct krc_source *source, bool settled, struct krc_item *item,
                         krc_error *error)
{
    struct archive_source *s = archive_of(source);
    KRC_TRY(choose_course(s, error));
    enter_copy_at(s, item->from);
    int rc = fill_item(s, settled, item, error);
    s->expected = item->from;
    return item->type == KRC_ITEM_SHOWN ? KRC_ANSWERED : take_archived(source, item, rc, error);
}

/* It looks only at bytes that are loaded already, because the next ones may need a download. */
static const struct krc_batch_header *peek_loaded(struct krc_source *source, int64_t position,
                                                  enum krc_peek purpose)
{
    struct archive_source *s = archive_of(source);
    int64_t change;
    if (purpose == KRC_PEEK_TO_COMMIT || position >= krc_least(s->limit, s->stable) ||
        !krc_archived_was_read(s->partition, position, &change))
        return NULL;
    if (!s->has_batch && s->batches->has_more) {
        int rc = s->batches->ops->next(s->batches, &s->batch, &s->postponed);
        s->postponed.code = rc < 0 ? rc : KRC_OK;
        s->has_batch = rc == 1;
    }
    return s->has_batch && s->batch.header.last_offset >= position ? &s->batch.header : NULL;
}

/* ---- Questions ------------------------------------------------------------------------------- */

static int find_stable(const struct krc_archived_partition *p, int64_t *stable, krc_error *error)
{
    struct krc_log *log;
    *stable = p->end;
    if (!needs_markers(p))
        return KRC_OK;
    KRC_TRY(krc_log_open(&log, &p->place, false, error));
    int rc = krc_last_stable_offset(log, p->end, -1, p->config->skip_corrupt, stable, error);
    krc_log_close(log);
    return rc;
}

static int find_offset(const struct krc_archive_search *search, enum krc_ask ask,
                       int64_t timestamp_ms, int64_t *offset, krc_error *error)
{
    int64_t found = INT64_MAX;
    *offset = search->partition->end;
    if (!search->config->read_uncommitted)
        KRC_TRY(find_stable(search->partition, offset, error));
    if (ask == KRC_ASK_TIME)
        KRC_TRY(find_archived_time(search, timestamp_ms, KRC_RANGE_START, &found, error));
    *offset = krc_least(*offset, found);
    return KRC_ANSWERED;
}

int krc_archive_answer(const struct krc_log_place *place, struct krc_codecs *codecs,
                       struct krc_offset_query *q, krc_error *error)
{
    const struct krc_archived_partition *p = krc_archived(place);
    const struct krc_archive_search search = {p, p->config, codecs};
    KRC_TRY(krc_history_check_readable(p->history, error));
    switch (q->kind) {
    case KRC_LOG_START_OFFSET:
    case KRC_EARLIEST_LOCAL_OFFSET:
        q->offset = p->start;
        break;
    case KRC_LOG_END_OFFSET:
        q->offset = p->end;
        break;
    case KRC_LAST_STABLE_OFFSET:
        return find_stable(p, &q->offset, error);
    case KRC_OFFSET_FOR_TIME:
        return find_offset(&search, KRC_ASK_TIME, q->timestamp_ms, &q->offset, error);
    case KRC_MAX_TIMESTAMP_OFFSET:
        return krc_archived_find_newest(&search, &q->offset, error);
    case KRC_HIGH_WATERMARK: /* only the cluster knows these */
    case KRC_LATEST_TIERED_OFFSET:
        q->offset = -1;
    }
    return KRC_OK;
}

static int where_in_archive(struct krc_source *source, enum krc_ask ask, int64_t timestamp_ms,
                            int64_t *offset, krc_error *error)
{
    struct archive_source *s = archive_of(source);
    const struct krc_archive_search search = {s->copies.newest, source->config, source->codecs};
    KRC_TRY(choose_course(s, error));
    if (ask == KRC_ASK_START)
        *offset = s->start;
    else if (ask == KRC_ASK_TIME && s->course.first < s->copies.count)
        KRC_TRY(
            find_time_in_copies(s, s->course.first, timestamp_ms, KRC_RANGE_START, offset, error));
    else
        KRC_TRY(find_offset(&search, ask, timestamp_ms, offset, error));
    s->offered = *offset = krc_greatest(*offset, s->start);
    return KRC_ANSWERED;
}

static int range_of_archive(struct krc_source *source, int64_t position, int64_t *start,
                            int64_t *end, krc_error *error)
{
    (void)position, (void)error;
    *start = archive_of(source)->start;
    *end = archive_of(source)->copies.newest->end;
    return KRC_ANSWERED;
}

static int unknown_epoch_end(struct krc_source *source, int32_t epoch, int32_t *found, int64_t *end,
                             krc_error *error)
{
    (void)source, (void)epoch, (void)error;
    *end = *found = -1;
    return KRC_ANSWERED;
}

static void offsets_of_archive(const struct krc_source *source, struct krc_log_offsets *log)
{
    const struct archive_source *s = const_archive_of(source);
    const struct krc_archived_partition *p = s->copies.newest;
    bool knows_stable = !needs_markers(p) || s->stable != INT64_MAX ||
                        (s->expected == p->end && krc_reads_committed(source));
    *log = (struct krc_log_offsets){.log_start_offset = s->start,
                                    .last_stable_offset =
                                        knows_stable ? krc_least(s->stable, p->end) : -1,
                                    .high_watermark = -1,
                                    .log_end_offset = p->end};
}

static int64_t undecided_in_archive(const struct krc_source *source)
{
    const struct archive_source *s = const_archive_of(source);
    return end_of_reading(s) > s->stable ? end_of_reading(s) - s->stable : 0;
}

static bool is_settled_in_archive(const struct krc_source *source)
{
    const struct archive_source *s = const_archive_of(source);
    return !needs_markers(s->partition) || (s->ahead.log != NULL && s->stable >= s->expected);
}

/* ---- Begin and end --------------------------------------------------------------------------- */

static int check_formats(const struct krc_archived_partition *p, const krc_config *config,
                         krc_error *error)
{
    KRC_TRY(krc_history_check_readable(p->history, error));
    int rc = krc_manifest_check_readable(p->history->manifest, !config->read_uncommitted, error);
    for (size_t i = 0; rc >= 0 && i < p->extents.count; i++)
        rc = krc_manifest_check_readable(p->extents.list[i].file->manifest,
                                         !config->read_uncommitted, error);
    return rc;
}

int krc_archive_source_expect(const struct krc_log_place *place, int64_t start, int64_t until,
                              krc_error *error)
{
    const struct krc_archived_partition *p = krc_archived(place);
    KRC_TRY(check_formats(p, p->config, error));
    if ((start < 0 && start != KRC_EARLIEST) || krc_until_is_time(until))
        return KRC_OK; /* the range is not known yet */
    return krc_archived_expect(p, (struct krc_offset_range){start, until < 0 ? KRC_NO_END : until},
                               error);
}

static void forget_seek(struct krc_source *source)
{
    archive_of(source)->sought = -1;
    archive_of(source)->start = archive_of(source)->copies.newest->start;
    archive_of(source)->course.state = KRC_COURSE_OPEN;
    source->resumed.is_stored = false;
}

static void close_archive_source(struct krc_source *source)
{
    close_files(archive_of(source));
    krc_copies_free(&archive_of(source)->copies);
    free(source);
}

int krc_archive_source_new(struct krc_source **source, const struct krc_log_place *place,
                           const krc_config *config, struct krc_codecs *codecs, krc_error *error)
{
    static const struct krc_filter_ops filter = {pass_archive_gap, decide_by_marker,
                                                 explain_archived};
    static const struct krc_source_ops table = {
        .notice = krc_no_notice,
        .epoch_end = unknown_epoch_end,
        .range = range_of_archive,
        .where = where_in_archive,
        .show = show_archived,
        .peek = peek_loaded,
        .take = take_archived,
        .log_offsets = offsets_of_archive,
        .undecided = undecided_in_archive,
        .settled = is_settled_in_archive,
        .remark = krc_remark_on_archive,
        .moved = forget_seek,
        .close = close_archive_source,
    };
    KRC_TRY(check_formats(krc_archived(place), config, error));
    struct archive_source *s = malloc(sizeof *s);
    if (s == NULL)
        return krc_fail_nomem(error, sizeof *s);
    *s = (struct archive_source){krc_source_with(&table, &filter, config, codecs, place->topic_id),
                                 .partition = krc_archived(place),
                                 .offered = -1,
                                 .sought = -1,
                                 .start = krc_archived(place)->start,
                                 .expected = -1,
                                 .stable = INT64_MAX};
    s->base.filter.read_uncommitted |= !needs_markers(s->partition);
    int rc = krc_copies_find(&s->copies, s->partition, error);
    if (rc < 0)
        close_archive_source(&s->base);
    else
        *source = &s->base;
    return rc;
}

void krc_archive_source_set_codec(struct krc_source *source, int codec)
{
    archive_of(source)->codec = codec;
}
