/*
 * Tracks a position in both a backup's partition and its restored copy.
 *
 * Comparing and writing both walk through a partition of the backup.  On the way they learn where
 * each record is in the target, which translates the offsets of groups.
 */
#include "backup/restore/restore.h"
#include "base/vec.h"

int krc_restore_walk_begin(krc_restore *r, struct krc_restore_partition *p,
                           struct krc_restore_walk *w)
{
    *w = (struct krc_restore_walk){.partition = p, .at = p->done, .last_item = p->last_item};
    return krc_input_seek(&w->cursor, &r->backup, p->part, p->done.source, r->error);
}

static int fail_changed(const struct krc_restore_walk *w, krc_error *error)
{
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s-%d of the backup has changed since the plan was made",
                    w->cursor.part->topic, (int)w->cursor.part->partition);
}

int krc_restore_walk_item(struct krc_restore_walk *w, krc_error *error)
{
    struct krc_record skipped;
    if (w->left > 0)
        return 1;
    int has_item = krc_input_next(&w->cursor, error);
    KRC_TRY(has_item);
    if (!has_item)
        return w->at.records == w->cursor.part->records ? 0 : fail_changed(w, error);
    w->at.source = w->cursor.item.from;
    w->left = w->cursor.item.count - w->at.skip;
    if (w->left <= 0 || w->left > w->cursor.part->records - w->at.records)
        return fail_changed(w, error);
    if (w->at.skip > 0)
        KRC_TRY(krc_input_unpack(&w->cursor, error));
    for (int32_t i = 0; i < w->at.skip; i++)
        (void)krc_item_next_record(&w->cursor.item, &skipped);
    return 1;
}

int krc_restore_walk_record(struct krc_restore_walk *w, struct krc_record *record, krc_error *error)
{
    int rc = krc_restore_walk_item(w, error);
    if (rc <= 0)
        return rc;
    KRC_TRY(krc_input_unpack(&w->cursor, error));
    return krc_item_next_record(&w->cursor.item, record);
}

/* Where a transaction may be left out, a gap ends the mapping, as a later backup may fill it.  Records that
 * are restored after later ones have none. */
static int extend_mappings(struct krc_restore_walk *w, int64_t source, int64_t target,
                           int32_t count, krc_error *error)
{
    struct krc_restore_partition *p = w->partition;
    struct krc_restore_mapping *mapping = &w->at.mapping;
    if (!p->leaves_checkpoint || source < p->part->checkpoint.records_end)
        return KRC_OK;
    if (mapping->records > 0 && (target != mapping->target + mapping->records ||
                                 (source != mapping->to && source > p->withheld_from))) {
        KRC_TRY(KRC_GROW(p->mappings, w->at.mappings, error));
        p->mappings[w->at.mappings++] = *mapping;
        mapping->records = 0;
    }
    if (mapping->records == 0)
        *mapping = (struct krc_restore_mapping){source, .target = target};
    mapping->to = source + count;
    mapping->records += count;
    return KRC_OK;
}

int krc_restore_walk_pass(struct krc_restore_walk *w, int64_t source, int64_t target, int32_t count,
                          krc_error *error)
{
    const struct krc_restore_partition *p = w->partition;
    w->partition->row.changes_offsets |= source != target;
    w->at.target = target;
    if (w->at.skip == 0)
        w->last_item = w->at;
    for (; w->at.stops < p->stop_count && p->stops[w->at.stops].source - count < source;
         w->at.stops++) {
        struct krc_group_stop *stop = &p->stops[w->at.stops];
        stop->target = target + (stop->source > source ? stop->source - source : 0);
    }
    w->at.target += count;
    w->at.records += count;
    w->at.skip += count;
    if ((w->left -= count) == 0) {
        w->at.source = w->cursor.item.to;
        w->at.skip = 0;
    }
    return extend_mappings(w, source, target, count, error);
}

void krc_restore_walk_keep(const struct krc_restore_walk *w)
{
    w->partition->done = w->at;
    w->partition->last_item = w->last_item;
    w->partition->row.restored = w->at.records;
}
