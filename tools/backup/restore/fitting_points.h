/*
 * Without a mark (point_marks.h), the target's records only show which points a restore may have had:
 * those that have all of them, and more.
 */
#ifndef KRC_BACKUP_RESTORE_FITTING_POINTS_H
#define KRC_BACKUP_RESTORE_FITTING_POINTS_H

#include "backup/restore/restore.h"

enum { KRC_FITTING_MAX = 8 };

struct krc_fitting_points {
    size_t count;                        /* the newest is the first */
    char ids[KRC_FITTING_MAX * 24 + 24]; /* for a message */
    bool is_finished;                    /* the target has just the records of an earlier point */
};

/* After the plan.  It names no more than KRC_FITTING_MAX points.  With a tag (point_tags.h), only
 * those that have it, and also one whose records are all there. */
int krc_restore_find_fitting_points(krc_restore *r, int tag,
                                    struct krc_fitting_points *fitting) KRC_MUST_USE;

#endif
