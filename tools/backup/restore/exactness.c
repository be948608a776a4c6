/*
 * Decides whether a restore is exact for a group.  Records that the group had already passed do not
 * matter to it.
 */
#include "backup/restore/exactness.h"

/* A loss whose offsets are unknown may be anywhere. */
static bool has_lost_unread_records(const krc_restore *r, const struct krc_restore_group *g)
{
    const struct krc_input_part *part = g->partition->part;
    const struct krc_finding *f;
    bool is_located = false;
    for (size_t i = 0; (f = krc_finding_at(&r->findings, i)) != NULL; i++) {
        if (f->severity < KRC_FINDING_INCOMPLETE || f->partition != part->partition ||
            f->topic == NULL || strcmp(f->topic, part->topic) != 0)
            continue;
        if (f->to < 0 || f->to > g->source)
            return true;
        is_located = true;
    }
    return !is_located;
}

/* JSON lines are limited to the range before the survey, so a start by time has no known offset. */
static bool lacks_unread_records(const krc_restore *r, const struct krc_restore_group *g)
{
    const struct krc_input_part *part = g->partition->part;
    const struct krc_input_range *range = &r->backup.range;
    if (part->place == NULL && (g->source < range->from || range->from_ms > 0))
        return true;
    return part->is_filtered || g->source < part->saved_from || g->source < part->expired_until ||
           g->source < part->late_start || (part->is_incomplete && has_lost_unread_records(r, g));
}

/* The group continues at another offset than the saved one after a truncation, and where "as-it-was"
 * leaves out records that it has not read. */
bool krc_is_exact_restore(const krc_restore *r, const struct krc_restore_group *g)
{
    return !krc_uuid_is_zero(&g->partition->part->topic_id) && g->source == g->saved->offset &&
           !lacks_unread_records(r, g);
}
