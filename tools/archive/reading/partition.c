/*
 * Puts a partition together from its histories, and collects the facts about its gaps
 * (offsets/gaps.h).
 */
#include "archive/reading/partition.h"

#include <stdio.h>

#include "archive/excerpt.h"
#include "archive/reading/segments.h"
#include "base/bytes.h"
#include "base/vec.h"

static struct krc_offset_range common_range(struct krc_offset_range a, struct krc_offset_range b)
{
    return (struct krc_offset_range){a.from > b.from ? a.from : b.from, krc_least(a.to, b.to)};
}

/* ---- Gaps ------------------------------------------------------------------------------------ */

/* The index of the first one that may end after this offset. */
static size_t first_extent(const struct krc_archived_partition *p, int64_t offset)
{
    return krc_count_up_to(offset, p->extents.list, p->extents.count, sizeof *p->extents.list,
                           offsetof(struct krc_extent, reach));
}

bool krc_archived_was_read(const struct krc_archived_partition *p, int64_t offset, int64_t *change)
{
    size_t low = krc_count_up_to(offset, p->read, p->read_count, sizeof *p->read,
                                 offsetof(struct krc_offset_range, to));
    bool was_read = low < p->read_count && p->read[low].from <= offset;
    *change = was_read ? p->read[low].to : low < p->read_count ? p->read[low].from : INT64_MAX;
    return was_read;
}

/* Whether the manifest contradicts a gap within the extent.  A file that is there must at least have
 * its first and its last offset. */
static bool should_have(const struct krc_extent *e, struct krc_offset_range gap)
{
    const struct krc_stored_file *row = &e->file->row;
    const struct krc_archive_settings *settings = &e->file->manifest->settings;
    bool knows_first = row->bytes > 0 && (settings->has_segments || row->records > 0);
    if (e->file->storage == NULL || (knows_first && gap.from == row->first_offset))
        return true;
    if (e->file->state == KRC_ARCHIVED_SHORT && (settings->has_levels || gap.to == e->to))
        return true;
    return row->last_offset >= gap.from && row->last_offset < gap.to;
}

/* Spares most gaps a look at each of the files that overlap there. */
static bool may_be_listed(const struct krc_archived_partition *p, struct krc_offset_range gap)
{
    size_t i = krc_count_below(gap.from, p->edges, p->edge_count, sizeof *p->edges, 0);
    return p->edges == NULL || (i < p->edge_count && p->edges[i] < gap.to);
}

/* Whether the gap begins with expired offsets.  It ends where that changes. */
static bool begins_expired(const struct krc_expired *e, int64_t from, int64_t *to)
{
    size_t i = 0;
    while (i < e->count && e->list[i].to <= from)
        i++;
    bool is_inside = i < e->count && e->list[i].from <= from;
    if (i < e->count)
        *to = krc_least(*to, is_inside ? e->list[i].to : e->list[i].from);
    return is_inside;
}

struct krc_archive_gap krc_archived_judge_gap(const struct krc_archived_partition *p,
                                              struct krc_offset_range range,
                                              enum krc_gap_setting setting,
                                              enum krc_reader_wish wish)
{
    struct krc_archive_gap gap = {0};
    unsigned facts = krc_archived_was_read(p, range.from, &gap.to) ? 0 : KRC_FACT_UNREAD;
    gap.to = krc_least(gap.to, range.to);
    for (size_t i = may_be_listed(p, range) ? first_extent(p, range.from) : p->extents.count;
         facts == 0 && i < p->extents.count && p->extents.list[i].from < gap.to; i++) {
        const struct krc_extent *e = &p->extents.list[i];
        struct krc_offset_range in = common_range(range, (struct krc_offset_range){e->from, e->to});
        if (in.from >= in.to || !should_have(e, in))
            continue;
        gap.to = krc_least(gap.to, in.from > range.from ? in.from : in.to);
        if (in.from == range.from) {
            facts = KRC_FACT_LISTED;
            gap.file = e->file;
        }
    }
    if (facts == 0 && wish == KRC_WANTS_EACH_OFFSET &&
        begins_expired(&p->expired, range.from, &gap.to))
        facts = KRC_FACT_PRUNED;
    facts |= p->unplaced > 0 ? KRC_FACT_UNPLACED : 0;
    gap.rule = krc_gap_decide(KRC_GAP_ARCHIVE, facts, setting);
    return gap;
}

/* ---- As a log -------------------------------------------------------------------------------- */

int64_t krc_archived_known_until(const struct krc_archived_partition *p,
                                 struct krc_offset_range range)
{
    for (size_t i = first_extent(p, range.from);
         i < p->extents.count && p->extents.list[i].from < range.to; i++) {
        const struct krc_extent *e = &p->extents.list[i];
        if (e->file->state == KRC_ARCHIVED_SKIPPED && e->to > range.from)
            return krc_greatest(e->from, range.from);
    }
    return range.to;
}

int krc_archived_plan(const struct krc_archived_partition *p, const krc_config *config,
                      struct krc_offset_range *range, struct krc_batches_plan *plan,
                      krc_error *error)
{
    struct krc_extents *taken = &plan->extents;
    *plan = (struct krc_batches_plan){&p->place, config, .prefetch = p->prefetch};
    range->to = krc_archived_known_until(p, *range);
    for (size_t i = first_extent(p, range->from);
         i < p->extents.count && p->extents.list[i].from < range->to; i++) {
        const struct krc_extent *e = &p->extents.list[i];
        struct krc_offset_range in =
            common_range(*range, (struct krc_offset_range){e->from, e->to});
        if (in.from >= in.to || e->file->storage == NULL)
            continue;
        if (KRC_GROW(taken->list, taken->count, error) < 0) {
            free(taken->list);
            return KRC_E_NOMEM;
        }
        taken->list[taken->count++] = (struct krc_extent){e->file, in.from, .to = in.to};
        range->to = krc_least(range->to, e->truncated_at);
    }
    return KRC_OK;
}

int krc_archived_expect(const struct krc_archived_partition *p, struct krc_offset_range range,
                        krc_error *error)
{
    range.to = krc_archived_known_until(p, range);
    for (size_t i = first_extent(p, range.from);
         range.from < range.to && i < p->extents.count && p->extents.list[i].from < range.to; i++)
        if (p->extents.list[i].file->storage != NULL && p->extents.list[i].to > range.from)
            KRC_TRY(krc_prefetch_expect(p->prefetch, p->extents.list[i].file, error));
    return KRC_OK;
}

int krc_archived_read_ahead(const struct krc_archived_partition *p, int64_t offset,
                            krc_error *error)
{
    size_t i = first_extent(p, offset);
    return i < p->extents.count && p->extents.list[i].file->storage != NULL
               ? krc_prefetch_begin(p->prefetch, p->extents.list[i].file, error)
               : KRC_OK;
}

bool krc_archived_may_have_markers(const struct krc_archived_partition *p, int64_t offset)
{
    const struct krc_manifest_history *h = p->history;
    if (!h->manifest->settings.has_segments || p->extents.count == 0)
        return false;
    const struct krc_manifest_file *last = p->extents.list[p->extents.count - 1].file;
    return last->size > last->row.bytes ||
           (offset < p->end && (h->account.control > 0 || h->cause == KRC_HISTORY_TRUNCATED));
}

int krc_archived_open_log(struct krc_log **log, const struct krc_archived_partition *p,
                          struct krc_offset_range wanted, krc_error *error)
{
    const struct krc_manifest *m = p->history->manifest;
    struct krc_offset_range range = {wanted.from, p->end};
    struct krc_batches_plan plan;
    *log = NULL;
    if (!m->settings.has_segments)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "%s was written with --format %s, which keeps no batches and markers: this "
                        "operation needs an archive written with --format segment",
                        m->storage->location, m->settings.format);
    for (size_t i = 0; i < p->extents.count && p->extents.list[i].truncated_at <= wanted.to; i++)
        range.from = p->extents.list[i].truncated_at;
    KRC_TRY(krc_archived_plan(p, p->config, &range, &plan, error));
    KRC_TRY(krc_segment_log_open(log, &plan, error));
    int rc = krc_segment_log_add_end_markers(*log, error);
    if (rc < 0) {
        krc_log_close(*log);
        *log = NULL;
    }
    return rc;
}

static int open_archived_log(struct krc_log **log, const struct krc_log_place *place,
                             krc_error *error)
{
    const struct krc_archived_partition *p = krc_archived(place);
    *log = NULL;
    KRC_TRY(krc_archived_look_up_all(&p, error));
    return krc_archived_open_log(log, p, (struct krc_offset_range){0, p->end}, error);
}

/* End markers lie beyond the end. */
static bool explains_archived_gap(const struct krc_log_place *place, int64_t from, int64_t to)
{
    const struct krc_archived_partition *p = krc_archived(place);
    struct krc_offset_range left = common_range((struct krc_offset_range){from, to},
                                                (struct krc_offset_range){p->start, p->end});
    while (left.from < left.to) {
        struct krc_archive_gap gap =
            krc_archived_judge_gap(p, left, KRC_GAPS_AUTO, KRC_WANTS_EACH_OFFSET);
        if (gap.rule->verdict == KRC_GAP_LOST)
            return false;
        left.from = gap.to;
    }
    return true;
}

/* ---- Putting it together --------------------------------------------------------------------- */

/* All that the replay has passed, or as much of it as the selected files span. */
static struct krc_offset_range selected_range(const struct krc_manifest_history *h)
{
    struct krc_offset_range all = {h->account.from, h->account.to}, some = {INT64_MAX, 0};
    bool has_all = h->manifest->is_whole || h->file_count > 0;
    if (h->read_count > 0)
        all.from = krc_least(all.from, h->read[0].from);
    for (size_t i = 0; i < h->file_count; i++) {
        struct krc_offset_range file = krc_range_of_file(h, i);
        has_all &= h->files[i].is_selected;
        if (h->files[i].is_selected)
            some = (struct krc_offset_range){krc_least(some.from, file.from),
                                             some.to > file.to ? some.to : file.to};
    }
    return has_all ? all : common_range(all, some);
}

static int add_extents(struct krc_archived_partition *p, const struct krc_manifest_history *h,
                       struct krc_offset_range range, int64_t truncated_at, krc_error *error)
{
    for (size_t i = 0; i < h->file_count; i++) {
        struct krc_offset_range in = common_range(range, krc_range_of_file(h, i));
        if (!h->files[i].is_selected)
            p->delivered = -1;
        if (!h->files[i].is_selected || in.from >= in.to)
            continue;
        KRC_TRY(KRC_GROW(p->extents.list, p->extents.count, error));
        p->extents.list[p->extents.count++] =
            (struct krc_extent){&h->files[i], in.from, in.to, .truncated_at = truncated_at};
    }
    return KRC_OK;
}

static int add_expired(struct krc_archived_partition *p, const struct krc_expired *e,
                       struct krc_offset_range read, krc_error *error)
{
    p->expired.newest_ms = krc_greatest(p->expired.newest_ms, e->newest_ms);
    for (size_t i = 0; i < e->count; i++) {
        struct krc_offset_range in =
            common_range(read, (struct krc_offset_range){e->list[i].from, e->list[i].reach});
        if (in.from < in.to)
            KRC_TRY(krc_expired_add(&p->expired, in.from, in.to, in.to, error));
        p->delivered = -1;
    }
    return KRC_OK;
}

static int add_history(struct krc_archived_partition *p, const struct krc_manifest_history *h,
                       int64_t until, krc_error *error)
{
    struct krc_offset_range range = selected_range(h);
    range.to = krc_least(range.to, until);
    if (range.from > range.to)
        return KRC_OK;
    p->start = krc_least(p->start, range.from);
    p->end = p->end > range.to ? p->end : range.to;
    p->unplaced += range.from < range.to ? krc_least(h->unplaced, INT64_MAX - p->unplaced) : 0;
    for (size_t i = 0; i < h->read_count; i++) {
        struct krc_offset_range in = common_range(range, h->read[i]);
        if (in.from >= in.to)
            continue;
        KRC_TRY(KRC_GROW(p->read, p->read_count, error));
        p->read[p->read_count++] = in;
        KRC_TRY(add_expired(p, &h->expired, in, error));
    }
    return add_extents(p, h, range, until, error);
}

static int check_mergeable(const struct krc_manifest_history *a,
                           const struct krc_manifest_history *b, krc_error *error)
{
    if (a->manifest->settings.has_segments || b->manifest->settings.has_segments ||
        a->number != b->number || krc_is_other_topic(&a->topic_id, &b->topic_id))
        return krc_fail(error, KRC_E_AMBIGUOUS, "%s-%d exists twice: name only one of %s and %s",
                        a->topic, (int)a->partition, a->manifest->storage->location,
                        b->manifest->storage->location);
    return KRC_OK;
}

int krc_archived_add(struct krc_archived_partition *p, const struct krc_manifest_history *last,
                     krc_error *error)
{
    const struct krc_archive_settings *settings = &last->manifest->settings;
    const struct krc_manifest_history *h = krc_first_of_log(last);
    bool is_counted = p->history == NULL && h == last && !settings->is_filtered &&
                      !settings->is_shared && settings->is_committed;
    p->delivered = is_counted ? last->account.delivered : -1;
    if (p->history != NULL) {
        KRC_TRY(check_mergeable(p->history, last, error));
    } else {
        p->history = last;
        p->start = INT64_MAX;
    }
    if (last->stray != NULL)
        p->outdated = last;
    for (; h <= last; h++)
        KRC_TRY(add_history(p, h, krc_history_kept_until(h, last), error));
    return KRC_OK;
}

static int by_range_start(const void *left, const void *right)
{
    const struct krc_offset_range *a = left, *b = right;
    return (a->from > b->from) - (a->from < b->from);
}

static int by_extent_start(const void *left, const void *right)
{
    const struct krc_extent *a = left, *b = right;
    return (a->from > b->from) - (a->from < b->from);
}

static void join_read_ranges(struct krc_archived_partition *p)
{
    size_t kept = 0;
    krc_sort(p->read, p->read_count, sizeof *p->read, by_range_start);
    for (size_t i = 0; i < p->read_count; i++)
        if (kept == 0 || p->read[i].from > p->read[kept - 1].to)
            p->read[kept++] = p->read[i];
        else if (p->read[i].to > p->read[kept - 1].to)
            p->read[kept - 1].to = p->read[i].to;
    p->read_count = kept;
}

/* The log ends before a file that will still appear, so that no position moves past it. */
static void order_extents(struct krc_archived_partition *p)
{
    krc_sort(p->extents.list, p->extents.count, sizeof *p->extents.list, by_extent_start);
    for (size_t i = 0; i < p->extents.count; i++) {
        struct krc_extent *e = &p->extents.list[i];
        e->reach = i > 0 && e[-1].reach > e->to ? e[-1].reach : e->to;
        if (e->file->state == KRC_ARCHIVED_STAGED && e->file->storage == NULL) {
            p->unpublished = e->file;
            p->end = e->from;
            p->extents.count = i;
            p->delivered = -1;
        }
    }
}

static int list_edges(struct krc_archived_partition *p, krc_error *error)
{
    for (size_t i = 0; i < p->extents.count; i++)
        if (p->extents.list[i].file->storage == NULL ||
            p->extents.list[i].file->state == KRC_ARCHIVED_SHORT)
            return KRC_OK;
    if ((p->edges = calloc(2 * p->extents.count + 1, sizeof *p->edges)) == NULL)
        return krc_fail_nomem(error, 2 * p->extents.count * sizeof *p->edges);
    for (size_t i = 0; i < p->extents.count; i++) {
        p->edges[p->edge_count++] = p->extents.list[i].file->row.first_offset;
        p->edges[p->edge_count++] = p->extents.list[i].file->row.last_offset;
    }
    krc_sort(p->edges, p->edge_count, sizeof *p->edges, krc_order_int64);
    return KRC_OK;
}

/* The log starts after all that has expired before its first file. */
static void pass_expired(struct krc_archived_partition *p)
{
    int64_t first = p->extents.count > 0 ? p->extents.list[0].from : p->end;
    for (size_t i = 0; i < p->expired.count && p->expired.list[i].from < first; i++)
        p->start = krc_least(p->expired.list[i].to, first);
}

int krc_archived_finish(struct krc_archived_partition *p, krc_error *error)
{
    const struct krc_manifest_history *h = p->history;
    struct krc_file_id id = krc_file_id_of(h->topic, h->partition, h->number, 0);
    char name[KRC_FILE_NAME_MAX] = "", *folder;
    if (h->manifest->settings.has_segments && h->file_count > 0)
        krc_format_file_name(&(struct krc_naming){.pattern = KRC_STEM_DIRECTORY}, &id, name);
    join_read_ranges(p);
    order_extents(p);
    KRC_TRY(list_edges(p, error));
    pass_expired(p);
    p->start = krc_least(p->start, p->end);
    if (asprintf(&folder, "%s%s%.*s", h->manifest->storage->location, *name != '\0' ? "/" : "",
                 (int)strcspn(name, "/"), name) < 0)
        return krc_fail_nomem(error, strlen(h->manifest->storage->location));
    p->provider = (struct krc_log_provider){open_archived_log, explains_archived_gap};
    p->place = (struct krc_log_place){.interrupt = &p->config->interrupt,
                                      .topic = strdup(h->topic),
                                      .partition = h->partition,
                                      .folder = folder,
                                      .topic_id = h->topic_id,
                                      .log_start_offset = p->start,
                                      .high_watermark = -1,
                                      .cleaned_to = -1,
                                      .recovery_point = -1,
                                      .provider = &p->provider};
    return p->place.topic != NULL ? KRC_OK : krc_fail_nomem(error, strlen(h->topic));
}

void krc_archived_free(struct krc_archived_partition *p)
{
    krc_archive_window_close(p->whole);
    free(p->place.topic);
    free(p->place.folder);
    free(p->extents.list);
    free(p->edges);
    free(p->read);
    free(p->expired.list);
}

/* ---- Looking up more files ------------------------------------------------------------------- */

int krc_archive_window_open(struct krc_archive_window **window,
                            const struct krc_archived_partition *p,
                            const struct krc_manifest_scope *scope, krc_error *error)
{
    struct krc_archive_window *w = *window = malloc(sizeof *w);
    if (w == NULL)
        return krc_fail_nomem(error, sizeof *w);
    w->log = (struct krc_archived_partition){.config = p->config, .prefetch = p->prefetch};
    KRC_TRY(krc_excerpt_make(&w->excerpt, p->history, scope, error));
    KRC_TRY(krc_archived_add(&w->log, &w->excerpt.histories[w->excerpt.history_count - 1], error));
    return krc_archived_finish(&w->log, error);
}

void krc_archive_window_close(struct krc_archive_window *w)
{
    if (w == NULL)
        return;
    krc_archived_free(&w->log);
    krc_excerpt_free(&w->excerpt);
    free(w);
}

int krc_archived_look_up_all(const struct krc_archived_partition **partition, krc_error *error)
{
    struct krc_archived_partition *p = (struct krc_archived_partition *)(uintptr_t)*partition;
    int rc = krc_history_check_readable(p->history, error);
    KRC_TRY(rc);
    if (p->whole == NULL && krc_archived_known_until(p, KRC_ALL_FILES.offsets) < p->end &&
        (rc = krc_archive_window_open(&p->whole, p, &KRC_ALL_FILES, error)) < 0) {
        krc_archive_window_close(p->whole);
        p->whole = NULL;
    }
    if (p->whole != NULL)
        *partition = &p->whole->log;
    return rc;
}
