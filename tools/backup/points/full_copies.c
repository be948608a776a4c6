/*
 * Decides when a compacted partition is saved again in full.
 *
 * Each point carries the age of each copy on from the point before.
 */
#include "backup/points/full_copies.h"

#include "backup/points/needs.h"

/* A copy that an earlier release has made counts from its last point. */
void krc_point_date_copy(const struct krc_saved_point *point, struct krc_point_log *log,
                         const struct krc_saved_point *last, bool is_anew)
{
    const struct krc_point_log *then = krc_point_find_log(last, log->topic, log->partition);
    bool continues = !is_anew && then != NULL && krc_point_continues(point, then);
    if (continues && then->copied_ms > 0)
        log->copied_ms = then->copied_ms;
    else if (krc_is_log_compacted(point, log))
        log->copied_ms = continues ? last->time_ms : point->time_ms;
}

/* Without the topic's settings, each gap of a copy would count as a loss. */
static bool needs_full_copy(const struct krc_full_copies *c, const struct krc_saved_point *point,
                            const struct krc_point_log *log)
{
    return (log->may_lack_tombstones && log->settings > 0) ||
           (krc_is_log_compacted(point, log) && log->until > 0 && log->copied_ms < c->before_ms &&
            point->time_ms - log->copied_ms >= c->every_ms);
}

int krc_full_copies_check(struct krc_full_copies *c, const struct krc_saved_point *point,
                          const struct krc_point_log *log, krc_error *error)
{
    const size_t *ending = krc_partition_map_find(&c->begun, log->topic, log->partition);
    if (log->is_unseen || !needs_full_copy(c, point, log))
        return 0;
    if (ending != NULL && *ending == (size_t)log->history)
        return 1; /* another member has not committed it yet */
    KRC_TRY(
        krc_partition_map_add(&c->due, log->topic, log->partition, (size_t)log->history, error));
    c->is_any_due = true;
    return 1;
}

bool krc_full_copies_begin(struct krc_full_copies *c)
{
    if (!c->is_any_due)
        return false;
    krc_partition_map_free(&c->begun);
    c->begun = c->due;
    c->due = (struct krc_partition_map){0};
    c->is_any_due = false;
    return true;
}

void krc_full_copies_free(struct krc_full_copies *c)
{
    krc_partition_map_free(&c->due);
    krc_partition_map_free(&c->begun);
}
