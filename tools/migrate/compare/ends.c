/*
 * Requests the log offsets of many partitions at once, for a comparison.
 */
#include "migrate/compare/ends.h"

#include <stdlib.h>

#include "base/bytes.h"

enum { KINDS = KRC_LOG_END_OFFSET + 1, SLICE = 1024 };

/* A directory's last stable offset costs a pass over its batches, and its reader stops there anyway.
 * But a cluster's is fixed now, so its copy must not get ahead by a later commit. */
static bool needs_stable(const struct krc_comparing *c, enum krc_side side)
{
    return krc_admin_has_cluster(c->admins[side]) || krc_admin_has_cluster(c->admins[KRC_ORIGINAL]);
}

static bool is_on(const struct krc_comparison *row, enum krc_side side)
{
    return side == KRC_ORIGINAL ? row->is_in_source : row->is_in_target;
}

static void take_offsets(struct krc_compared *to, enum krc_side side,
                         const struct krc_offset_query *queries, size_t count)
{
    struct krc_log_offsets *log = &to->logs[side];
    int64_t found[KINDS] = {[KRC_LAST_STABLE_OFFSET] = -1};
    for (size_t i = 0; i < count; i++) {
        if (queries[i].error.code < 0) {
            to->row.error = queries[i].error;
            (void)krc_on_side(side, to->row.error.code, &to->row.error);
            return;
        }
        found[queries[i].kind] = queries[i].offset;
    }
    *log = (struct krc_log_offsets){found[KRC_LOG_START_OFFSET], found[KRC_LAST_STABLE_OFFSET],
                                    found[KRC_HIGH_WATERMARK], found[KRC_LOG_END_OFFSET]};
    int64_t undecided = krc_greatest(krc_uncommitted_end(log) - krc_compared_until(log), 0);
    if (side == KRC_ORIGINAL)
        to->row.undecided = undecided;
    krc_compared_see_undecided(to, side, undecided);
}

static int measure_slice(struct krc_comparing *c, enum krc_side side, struct krc_compared *list,
                         size_t count)
{
    struct krc_offset_query *queries = calloc(count, KINDS * sizeof *queries);
    size_t asked = 0, kinds = needs_stable(c, side) ? KINDS : KINDS - 1;
    if (queries == NULL)
        return krc_fail_nomem(c->error, count * KINDS * sizeof *queries);
    for (size_t i = 0; i < count; i++)
        for (int kind = 0; is_on(&list[i].row, side) && kind < KINDS; kind++) {
            if (kind == KRC_LAST_STABLE_OFFSET && kinds < KINDS)
                continue;
            queries[asked].topic = krc_compared_topic(&list[i].row, side);
            queries[asked].partition = list[i].row.partition;
            queries[asked++].kind = (enum krc_offset_kind)kind;
        }
    int rc = krc_list_offsets(c->logs[side], queries, asked, c->error);
    for (size_t i = 0, taken = 0; rc >= 0 && i < count; i++)
        if (is_on(&list[i].row, side))
            take_offsets(&list[i], side, &queries[kinds * taken++], kinds);
    free(queries);
    return krc_on_side(side, rc, c->error);
}

/* Also drops the events of earlier jobs, which would become doubts. */
static int measure_side(struct krc_comparing *c, enum krc_side side, struct krc_compared *list,
                        size_t count)
{
    struct krc_event event;
    while (krc_event_next(c->logs[side], &event) == 1)
        ;
    for (size_t at = 0; at < count; at += SLICE)
        KRC_TRY(measure_slice(c, side, list + at, count - at < SLICE ? count - at : SLICE));
    return KRC_OK;
}

/* The copy's ends are requested first: then the source has the originals of all records before
 * them, also while producers and the copier are running. */
int krc_compare_measure(struct krc_comparing *c, struct krc_compared *list, size_t count)
{
    KRC_TRY(measure_side(c, KRC_COPY, list, count));
    return measure_side(c, KRC_ORIGINAL, list, count);
}

void krc_compare_expect(struct krc_comparing *c, const struct krc_compared *list, size_t count)
{
    for (size_t i = 0; i < count; i++)
        for (enum krc_side side = 0; side < KRC_SIDES; side++)
            c->read.total_offsets +=
                krc_least(krc_compared_offsets(&list[i], side), INT64_MAX - c->read.total_offsets);
}
