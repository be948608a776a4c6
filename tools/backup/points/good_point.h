/*
 * Finds an earlier restore point that restores completely, to suggest when the newest point does
 * not.
 */
#ifndef KRC_BACKUP_POINTS_GOOD_POINT_H
#define KRC_BACKUP_POINTS_GOOD_POINT_H

#include "backup/points/judge.h"

/* Loads the partitions of a restore point before `id` that is good (it restores with status 0), and
 * whose successor is not good.  It bisects, so if problems have come and gone, it may miss good
 * points.  Returns 0 if it finds no good point.  Free the point in any case. */
int krc_find_earlier_good_point(struct krc_saved_point *point, struct krc_storage *storage,
                                int64_t id, const struct krc_point_evidence *evidence,
                                krc_error *error) KRC_MUST_USE;

#endif
