/*
 * Computes which offsets of an archive a restore point needs.
 *
 * After a truncation, a point's log has its earlier offsets in the histories before its own.
 */
#include "backup/points/needs.h"

#include "base/topic_partition.h"

/* A log without a history was in trouble, and is of the newest one that has its topic's id. */
const struct krc_manifest_history *krc_history_of_log(const struct krc_manifest *m,
                                                      const struct krc_point_log *log)
{
    const struct krc_manifest_history *h =
        krc_manifest_find(m, log->topic, log->partition, INT32_MAX);
    while (h != NULL && (krc_is_other_topic(&log->topic_id, &h->topic_id) ||
                         (log->history > 0 && log->history != h->number)))
        h = h->cause == KRC_HISTORY_FIRST ? NULL : h - 1;
    return h;
}

struct krc_offset_range krc_log_needs(const struct krc_point_log *log)
{
    return (struct krc_offset_range){krc_greatest(log->start, 0), krc_log_needed_until(log)};
}

bool krc_point_needs_of(const struct krc_saved_point *point, const struct krc_manifest_history *h,
                        struct krc_offset_range *offsets)
{
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, h->partition);
    const struct krc_manifest_history *last =
        log != NULL ? krc_history_of_log(h->manifest, log) : NULL;
    if (last == NULL || h > last || h < krc_first_of_log(last))
        return false;
    *offsets = krc_log_needs(log);
    offsets->to = krc_least(offsets->to, krc_history_kept_until(h, last));
    return true;
}

/* ---- Histories that have ended --------------------------------------------------------------- */

/* Whether the partition had begun another topic's log by the point. */
static bool was_replaced(const struct krc_saved_point *point, const struct krc_manifest_history *h)
{
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, h->partition);
    const struct krc_deleted_topic *deleted = krc_point_find_deleted(point, h->topic);
    for (bool is_other = false; !h->is_newest;) {
        h++;
        is_other |= h->cause == KRC_HISTORY_RECREATED;
        if (is_other &&
            (log != NULL ? h->number <= log->history
                         : deleted != NULL && krc_is_same_topic(&deleted->id, &h->topic_id)))
            return true;
    }
    return false;
}

/* The new topic may have fewer partitions, so its first one speaks for the others.  That a point lacks a
 * topic proves nothing. */
bool krc_point_outlives(const struct krc_saved_point *point, const struct krc_manifest_history *h)
{
    const struct krc_deleted_topic *deleted = krc_point_find_deleted(point, h->topic);
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, 0);
    const struct krc_manifest_history *first =
        krc_manifest_find(h->manifest, h->topic, 0, INT32_MAX);
    if (was_replaced(point, h))
        return true;
    if (log != NULL && krc_same_or_unknown(&log->topic_id, &h->topic_id))
        return false;
    if (deleted != NULL && krc_is_same_topic(&deleted->id, &h->topic_id))
        return true;
    while (first != NULL && !krc_is_same_topic(&first->topic_id, &h->topic_id))
        first = first->cause == KRC_HISTORY_FIRST ? NULL : first - 1;
    return first != NULL && was_replaced(point, first);
}

/* If the manifest does not fit the point, everything stays. */
int64_t krc_point_floor(const struct krc_saved_point *point, const struct krc_manifest_history *h)
{
    struct krc_offset_range offsets;
    if (krc_point_needs_of(point, h, &offsets))
        return offsets.from;
    return krc_point_find_log(point, h->topic, h->partition) == NULL || was_replaced(point, h)
               ? INT64_MAX
               : 0;
}

bool krc_point_continues(const struct krc_saved_point *point, const struct krc_point_log *earlier)
{
    const struct krc_point_log *log = krc_point_find_log(point, earlier->topic, earlier->partition);
    return log != NULL && krc_same_or_unknown(&log->topic_id, &earlier->topic_id);
}
