/*
 * Fetches the offsets and records that the searches of a migration are waiting for.
 *
 * One call of krc_list_offsets for all logs that want offsets, and one assignment of all that want
 * records.
 */
#include "migrate/match/load.h"

#include <stdlib.h>

#include "base/vec.h"
#include "scan/scan.h"
#include "util/cleanup.h"

/* ---- Offsets --------------------------------------------------------------------------------- */

static size_t query_count(const struct krc_migrate_log *side)
{
    return side->want == KRC_WANTS_OFFSETS ? KRC_LOG_END_OFFSET + 1 : side->want == KRC_WANTS_TIME;
}

static void put_queries(const struct krc_migrate_log *side, struct krc_offset_query *queries)
{
    for (size_t i = 0; i < query_count(side); i++) {
        queries[i].topic = side->topic;
        queries[i].partition = side->partition;
        queries[i].kind =
            side->want == KRC_WANTS_TIME ? KRC_OFFSET_FOR_TIME : (enum krc_offset_kind)i;
        queries[i].timestamp_ms = side->wanted;
    }
}

static void take_answers(struct krc_migrate_log *side, const struct krc_offset_query *queries)
{
    for (size_t i = 0; i < query_count(side); i++)
        if (queries[i].error.code < 0)
            return;
    if (side->want == KRC_WANTS_TIME) {
        side->times[side->time_count].time_ms = side->wanted;
        side->times[side->time_count++].offset = queries->offset;
    } else {
        krc_migrate_log_set_offsets(side, (struct krc_log_offsets){
                                              queries[KRC_LOG_START_OFFSET].offset,
                                              queries[KRC_LAST_STABLE_OFFSET].offset,
                                              queries[KRC_HIGH_WATERMARK].offset,
                                              queries[KRC_LOG_END_OFFSET].offset,
                                          });
    }
    side->want = KRC_WANTS_NOTHING;
}

static int load_offsets(struct krc_migrate_log *const *logs, size_t count, krc_error *error)
{
    size_t total = 0;
    for (size_t i = 0; i < count; i++)
        total += query_count(logs[i]);
    if (total == 0)
        return KRC_OK;
    KRC_AUTO_PTR(free) struct krc_offset_query *queries = calloc(total, sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(error, total * sizeof *queries);
    for (size_t i = 0, at = 0; i < count; at += query_count(logs[i++]))
        put_queries(logs[i], queries + at);
    KRC_TRY(krc_list_offsets(logs[0]->handle, queries, total, error));
    for (size_t i = 0, at = 0; i < count; i++) {
        size_t asked = query_count(logs[i]);
        if (asked > 0)
            take_answers(logs[i], queries + at);
        at += asked;
    }
    return KRC_OK;
}

/* ---- Records --------------------------------------------------------------------------------- */

/* The part of a log before its tail, while it is read. */
struct part {
    struct krc_migrate_log *side;
    struct krc_log_tail read;
    int64_t next;             /* after the last batch */
    struct krc_unseen unseen; /* up to there */
    bool has_failed;
};

struct loading {
    struct krc_scan scan;
    struct part *parts;
    size_t count;
    struct krc_buffer scratch;
};

static int add_range(struct krc_log_tail *tail, struct krc_unseen_range range, krc_error *error)
{
    KRC_TRY(KRC_GROW(tail->ranges, tail->range_count, error));
    tail->ranges[tail->range_count++] = range;
    return KRC_OK;
}

/* Notes what was passed on the way to `until`; aborted offsets are before `first`. */
static int advance(struct part *part, int64_t first, int64_t until, krc_error *error)
{
    struct krc_unseen now = krc_migrate_log_unseen(part->side);
    struct krc_unseen_range range = {
        {.aborted = now.aborted - part->unseen.aborted, .gone = now.gone - part->unseen.gone},
        part->next,
        first,
        until};
    part->next = until;
    part->unseen = now;
    return range.unseen.aborted + range.unseen.gone > 0 ? add_range(&part->read, range, error)
                                                        : KRC_OK;
}

static int take_batch(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                      krc_error *error)
{
    struct loading *l = arg;
    struct part *part = owner;
    struct krc_record record;
    struct krc_log_tail *read = &part->read;
    while (krc_next(batch, &record) == 1) {
        KRC_TRY(KRC_GROW(read->marks, read->count, error));
        KRC_TRY(krc_migrate_log_mark(part->side, &record, batch, &l->scratch,
                                     &read->marks[read->count++], error));
    }
    return advance(part, info->base_offset, info->next_offset, error);
}

static int take_event(void *arg, void *owner, const struct krc_event *event, krc_error *error)
{
    const struct part *part = owner;
    return krc_migrate_log_take_event(arg, part != NULL ? part->side : NULL, event, error);
}

/* Its search then reads directly, and reports the failure. */
static void take_failure(void *arg, void *owner, const krc_error *failure)
{
    (void)arg;
    (void)failure;
    ((struct part *)owner)->has_failed = true;
}

/* Makes the part, followed by the former tail, the log's tail. */
static int keep_part(struct part *part, krc_error *error)
{
    struct krc_log_tail *old = &part->side->tail, *read = &part->read;
    KRC_TRY(advance(part, old->from, old->from, error));
    for (size_t i = 0; i < old->range_count; i++)
        KRC_TRY(add_range(read, old->ranges[i], error));
    for (size_t i = 0; i < old->count; i++) {
        KRC_TRY(KRC_GROW(read->marks, read->count, error));
        read->marks[read->count++] = old->marks[i];
    }
    struct krc_log_tail former = *old;
    *old = *read;
    *read = former;
    part->side->want = KRC_WANTS_NOTHING;
    return KRC_OK;
}

static int assign(struct loading *l, struct krc_migrate_log *side, krc_error *error)
{
    int rc = krc_scan_add(&l->scan, side->topic, side->partition, side->wanted, side->tail.from,
                          &l->parts[l->count], error);
    if (rc < 0)
        return rc == KRC_E_NOMEM ? rc : KRC_OK;
    l->parts[l->count++] =
        (struct part){.side = side, .read.from = side->wanted, .next = side->wanted};
    return KRC_OK;
}

static int load_records(struct krc_migrate_log *const *logs, size_t count, krc_error *error)
{
    static const struct krc_scan_ops ops = {take_batch, take_event, .failure = take_failure};
    struct loading l = {.scan = {logs[0]->handle, &ops, .arg = &l},
                        .parts = calloc(count, sizeof *l.parts)};
    int rc = l.parts == NULL ? krc_fail_nomem(error, count * sizeof *l.parts) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < count; i++)
        if (logs[i]->want == KRC_WANTS_RECORDS)
            rc = assign(&l, logs[i], error);
    if (rc >= 0 && l.count > 0)
        rc = krc_scan_run(&l.scan, error);
    for (size_t i = 0; i < l.count; i++) {
        struct part *part = &l.parts[i];
        if (rc >= 0 && !part->has_failed)
            rc = keep_part(part, error);
        free(part->read.marks);
        free(part->read.ranges);
    }
    krc_scan_clear(&l.scan);
    krc_buffer_free(&l.scratch);
    free(l.parts);
    return rc;
}

/* ---- Both ------------------------------------------------------------------------------------ */

int krc_migrate_load(struct krc_migrate_log *const *logs, size_t count, krc_error *error)
{
    if (count == 0)
        return KRC_OK;
    int rc = load_offsets(logs, count, error);
    if (rc >= 0)
        rc = load_records(logs, count, error);
    for (size_t i = 0; i < count; i++) {
        *logs[i]->is_direct |= logs[i]->want != KRC_WANTS_NOTHING;
        logs[i]->want = KRC_WANTS_NOTHING;
    }
    return rc == KRC_E_NOMEM ? rc : KRC_OK;
}
