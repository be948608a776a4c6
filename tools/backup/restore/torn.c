/*
 * Detects a transaction that a restore's range would include only in part.
 *
 * Collects the commit markers on both sides of each partition's end, and pairs them.
 */
#include "backup/restore/torn.h"

#include "base/vec.h"

enum {
    AT_ONCE_MS = 10,
    MARKERS_MAX = 1 << 18,       /* on each side of the end, for all partitions together */
    OFFSETS_AHEAD_MAX = 1 << 17, /* a partition may have no further marker */
};

struct krc_commit_marker {
    int64_t producer, time_ms, offset;
    const struct krc_input_part *part;
    int16_t epoch; /* of its records */
    bool has_own_epoch, is_restored;
};

static size_t markers_per_part(const struct krc_restore_input *b)
{
    return 16 + MARKERS_MAX / b->count;
}

/* `open` has the epoch of each producer with committed records that no marker has followed yet. */
static int follow_item(struct krc_input_part *part, struct krc_index *open,
                       const struct krc_item *item, krc_error *error)
{
    const struct krc_batch_header *h = &item->batch.header;
    if (item->batch.bytes == NULL || !h->transactional)
        return KRC_OK;
    if (item->type == KRC_ITEM_RECORDS)
        return krc_index_put_number(open, (uint64_t)h->producer_id, h->producer_epoch, error);
    const int64_t *epoch = krc_index_number(open, (uint64_t)h->producer_id);
    if (epoch != NULL && h->control) {
        KRC_TRY(KRC_GROW(part->markers, part->marker_count, error));
        part->markers[part->marker_count++] =
            (struct krc_commit_marker){.producer = h->producer_id,
                                       .time_ms = h->max_timestamp,
                                       .offset = h->base_offset,
                                       .epoch = (int16_t)*epoch,
                                       .has_own_epoch = h->producer_epoch != *epoch,
                                       .is_restored = open == &part->open_transactions};
    }
    krc_index_remove(open, (uint64_t)h->producer_id);
    return KRC_OK;
}

int krc_input_follow_transactions(const struct krc_restore_input *b, struct krc_input_part *part,
                                  const struct krc_item *item, krc_error *error)
{
    size_t half = markers_per_part(b) / 2;
    if (!krc_input_range_has_end(&b->range))
        return KRC_OK;
    if (part->marker_count == 2 * half) {
        memcpy(part->markers, part->markers + half, half * sizeof *part->markers);
        part->marker_count = half;
    }
    return follow_item(part, &part->open_transactions, item, error);
}

/* ---- Beyond the end -------------------------------------------------------------------------- */

struct beyond {
    struct krc_input_part *part;
    struct krc_index open; /* transactions that begin there */
    int64_t until_ms;
    size_t markers_max;
    bool is_torn;
};

/* 1: it has seen enough. */
typedef int beyond_fn(struct beyond *beyond, const struct krc_item *item, krc_error *error);

/* The restore does not need these records, so a fault in them only ends the search. */
static int read_beyond(const struct krc_restore_input *b, struct beyond *beyond, beyond_fn *take,
                       krc_error *error)
{
    struct krc_findings ignored = {0};
    struct krc_restore_input backup = *b;
    struct krc_input_part rest = *beyond->part;
    struct krc_input_cursor c;
    backup.findings = &ignored;
    backup.is_surveyed = false;
    rest.until = KRC_NO_END;
    int rc = krc_input_seek(&c, &backup, &rest, rest.read_until, error);
    while (rc >= 0 && (rc = krc_input_step(&c, error)) == 1)
        if (c.item.batch.bytes != NULL && (rc = take(beyond, &c.item, error)) == 1)
            break;
    krc_input_end(&c);
    krc_index_free(&beyond->open);
    krc_findings_clear(&ignored);
    return rc == KRC_E_INTERRUPTED || rc == KRC_E_NOMEM ? rc : KRC_OK;
}

static int end_open_ones(struct beyond *beyond, const struct krc_item *item, krc_error *error)
{
    struct krc_index *open = &beyond->part->open_transactions;
    const struct krc_batch_header *h = &item->batch.header;
    if (!h->transactional || krc_index_number(open, (uint64_t)h->producer_id) == NULL)
        return 0;
    beyond->is_torn = item->type == KRC_ITEM_RECORDS;
    KRC_TRY(follow_item(beyond->part, open, item, error));
    return beyond->is_torn || open->count == 0;
}

static int collect_left_out(struct beyond *beyond, const struct krc_item *item, krc_error *error)
{
    const struct krc_batch_header *h = &item->batch.header;
    KRC_TRY(follow_item(beyond->part, &beyond->open, item, error));
    return (h->control && h->max_timestamp > beyond->until_ms) ||
           beyond->part->marker_count >= beyond->markers_max ||
           item->to - beyond->part->read_until > OFFSETS_AHEAD_MAX;
}

/* ---- Between partitions ---------------------------------------------------------------------- */

struct marker_list {
    struct krc_commit_marker *list;
    size_t count;
};

static int by_producer_and_time(const void *left, const void *right)
{
    const struct krc_commit_marker *a = left, *b = right;
    if (a->producer != b->producer)
        return a->producer < b->producer ? -1 : 1;
    if (a->epoch != b->epoch)
        return a->epoch - b->epoch;
    if (a->time_ms != b->time_ms)
        return a->time_ms < b->time_ms ? -1 : 1;
    return b->is_restored - a->is_restored;
}

static uint64_t ms_apart(const struct krc_commit_marker *a, const struct krc_commit_marker *b)
{
    if (a->producer != b->producer || a->epoch != b->epoch)
        return UINT64_MAX;
    return (uint64_t)krc_greatest(a->time_ms, b->time_ms) -
           (uint64_t)krc_least(a->time_ms, b->time_ms);
}

/* Whether the partition of `other` has a marker on the far side of `one` that is just as near to it. */
static bool has_rival(const struct marker_list *all, size_t one, size_t other)
{
    const struct krc_commit_marker *m = all->list;
    size_t step = one - other;
    for (size_t i = one + step;
         i < all->count && ms_apart(&m[i], &m[one]) <= ms_apart(&m[one], &m[other]); i += step)
        if (m[i].part == m[other].part)
            return true;
    return false;
}

static bool is_torn_after(const struct marker_list *all, size_t i)
{
    const struct krc_commit_marker *a = &all->list[i], *b = a + 1;
    if (a->is_restored == b->is_restored || a->part == b->part || ms_apart(a, b) == UINT64_MAX)
        return false;
    return (a->has_own_epoch && b->has_own_epoch) ||
           (ms_apart(a, b) <= AT_ONCE_MS && !has_rival(all, i, i + 1) && !has_rival(all, i + 1, i));
}

static int collect_markers(struct krc_restore_input *b, struct marker_list *all, krc_error *error)
{
    enum { SKEW_MS = 1000 };
    int64_t newest_ms = 0;
    for (size_t i = 0; i < b->count; i++)
        for (size_t m = 0; m < b->parts[i].marker_count; m++)
            newest_ms = krc_greatest(newest_ms, b->parts[i].markers[m].time_ms);
    for (struct krc_input_part *part = b->parts; part < b->parts + b->count; part++) {
        struct beyond beyond = {part,
                                .until_ms = krc_least(newest_ms, INT64_MAX - SKEW_MS) + SKEW_MS,
                                .markers_max = part->marker_count + markers_per_part(b)};
        if (part->is_selected && part->place != NULL && part->read_until >= 0)
            KRC_TRY(read_beyond(b, &beyond, collect_left_out, error));
        for (size_t m = 0; m < part->marker_count; m++) {
            KRC_TRY(KRC_GROW(all->list, all->count, error));
            all->list[all->count] = part->markers[m];
            all->list[all->count++].part = part;
        }
    }
    krc_sort(all->list, all->count, sizeof *all->list, by_producer_and_time);
    return KRC_OK;
}

static int report_pair(struct krc_restore_input *b, const struct krc_commit_marker *pair,
                       krc_error *error)
{
    const struct krc_commit_marker *in = &pair[!pair->is_restored], *out = &pair[pair->is_restored];
    KRC_TRY(krc_report(
        b->findings, KRC_FOUND_NOT_CONSISTENT,
        KRC_IN_PARTITION(out->part->topic, out->part->partition), error,
        "a transaction is restored in part: its records in %s-%d (marker at offset %lld) are "
        "restored, but those in %s-%d (marker at %lld) are not; choose another end, or use %s",
        in->part->topic, (int)in->part->partition, (long long)in->offset, out->part->topic,
        (int)out->part->partition, (long long)out->offset,
        krc_option_label(b->options, KRC_OPTION_POINT)));
    return 1;
}

static int report_between_partitions(struct krc_restore_input *b, krc_error *error)
{
    struct marker_list all = {0};
    int rc = collect_markers(b, &all, error);
    for (size_t i = 0; rc == 0 && i + 1 < all.count; i++)
        if (is_torn_after(&all, i))
            rc = report_pair(b, &all.list[i], error);
    free(all.list);
    return rc;
}

int krc_input_report_torn(struct krc_restore_input *b, krc_error *error)
{
    size_t selected = 0;
    for (struct krc_input_part *part = b->parts; part < b->parts + b->count; part++) {
        struct beyond beyond = {.part = part};
        selected += part->is_selected;
        if (part->open_transactions.count > 0)
            KRC_TRY(read_beyond(b, &beyond, end_open_ones, error));
        if (!beyond.is_torn)
            continue;
        KRC_TRY(krc_report(b->findings, KRC_FOUND_NOT_CONSISTENT,
                           KRC_IN_PARTITION(part->topic, part->partition), error,
                           "%s-%d ends inside a transaction, at offset %lld, so the transaction is "
                           "restored in part; choose another end, or use %s",
                           part->topic, (int)part->partition, (long long)part->read_until,
                           krc_option_label(b->options, KRC_OPTION_POINT)));
        return 1;
    }
    return selected > 1 ? report_between_partitions(b, error) : 0;
}
