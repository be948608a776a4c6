/*
 * Finds a point from before a trouble, for a user whose newest point is not good.
 */
#ifndef KRC_BACKUP_POINTS_GOOD_POINT_H
#define KRC_BACKUP_POINTS_GOOD_POINT_H

#include "backup/points/judge.h"

/* Loads the logs of a good point whose id is lower, and whose successor is not good.  It bisects, so if
 * troubles have come and gone, it may pass good points.  0: it has met none.  Free the point in any case. */
int krc_find_earlier_good_point(struct krc_saved_point *point, struct krc_storage *storage,
                                int64_t id, const struct krc_point_evidence *evidence,
                                krc_error *error) KRC_MUST_USE;

#endif
