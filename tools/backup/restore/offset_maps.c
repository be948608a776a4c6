/*
 * Finds the saved offset maps of Parallel Consumer that may not fit the target.  Their offsets are
 * committed without metadata, so that the consumer repeats records instead of skipping them.
 */
#include "admin/groups/offset_map.h"
#include "admin/handle.h"
#include "backup/restore/restore.h"

static int add_saved_to_spacing(void *spacing, const struct krc_batch_header *header,
                                const struct krc_record *record, krc_error *error)
{
    (void)header, (void)error;
    krc_spacing_add(spacing, record);
    return 0;
}

/* If the restore ends within the map, the rest of the map would apply to new records. */
static int is_saved_map_misplaced(krc_restore *r, const struct krc_restore_group *g)
{
    const struct krc_input_part *part = g->partition->part;
    struct krc_spacing copy = {0};
    KRC_TRY(krc_offset_map_span(g->saved->metadata, &copy.span, r->error));
    int64_t saved_span = krc_least(copy.span, part->until - g->source);
    if (saved_span <= 0 || g->source != g->saved->offset ||
        (saved_span < copy.span && krc_input_range_has_end(&r->backup.range)))
        return copy.span > 0;
    if (krc_restore_is_translated(g)) {
        copy.from = krc_restore_translate(g);
        KRC_TRY(krc_spacing_read_copy(&copy, r->logs, g->change.topic, part->partition, r->error));
    }
    struct krc_spacing saved = {g->source, saved_span, .copied = copy.copied};
    KRC_TRY(krc_input_read_range(&r->backup, part,
                                 (struct krc_offset_range){g->source, g->source + saved_span},
                                 add_saved_to_spacing, &saved, r->error));
    return krc_spacing_differs(&saved, &copy);
}

int krc_restore_check_offset_maps(krc_restore *r)
{
    for (size_t i = 0; !r->drops_metadata && i < r->group_count; i++) {
        struct krc_restore_group *g = &r->groups[i];
        const struct krc_change *c = &g->change;
        int rc = c->warning == NULL ? is_saved_map_misplaced(r, g) : 0;
        KRC_TRY(rc = krc_doubt_if_unreadable(rc));
        g->has_misplaced_map = rc;
        if (g->has_misplaced_map)
            KRC_TRY(KRC_REPORT(
                r, NOTE, KRC_IN_PARTITION(g->topic->name, c->partition, .group = c->group),
                "group %s gets its offset in %s-%d without Parallel Consumer's map of finished "
                "records, which may not fit the target, so it repeats those records",
                c->group, c->topic, (int)c->partition));
    }
    return KRC_OK;
}
