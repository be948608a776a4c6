/* Computes what a restore point needs of an archive, over all histories.  No I/O. */
#ifndef KRC_BACKUP_POINTS_NEEDS_H
#define KRC_BACKUP_POINTS_NEEDS_H

#include "archive/manifest.h"
#include "backup/points/point.h"
#include "base/bytes.h"

/* Returns the history that a point's log ends in, or NULL if the manifest lacks it. */
const struct krc_manifest_history *krc_history_of_log(const struct krc_manifest *manifest,
                                                      const struct krc_point_log *log);

/*
 * Returns the offsets that the cluster had at the point.  A restore also reads earlier offsets that
 * the archive still has, but it is no loss if those have expired or were never saved.
 */
struct krc_offset_range krc_log_needs(const struct krc_point_log *log);

/*
 * Gets the part of krc_log_needs that is in one history; it may be empty.  False: the point does
 * not read that history.
 */
bool krc_point_needs_of(const struct krc_saved_point *point,
                        const struct krc_manifest_history *history,
                        struct krc_offset_range *offsets);

/* Returns the offset below which the point needs nothing of the history. */
int64_t krc_point_floor(const struct krc_saved_point *point,
                        const struct krc_manifest_history *history);

/* Whether the point shows that the history had ended, so that no later point needs it either. */
bool krc_point_outlives(const struct krc_saved_point *point,
                        const struct krc_manifest_history *history);

/* Returns whether the restore point has the same partition as `earlier`, and its topic was not
 * recreated in between. */
bool krc_point_continues(const struct krc_saved_point *point, const struct krc_point_log *earlier);

static inline bool krc_ranges_overlap(struct krc_offset_range a, struct krc_offset_range b)
{
    return krc_greatest(a.from, b.from) < krc_least(a.to, b.to);
}

#endif
