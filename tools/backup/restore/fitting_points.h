/*
 * Finds the points that an interrupted restore may have used.  Without a mark (point_marks.h), the
 * only evidence is the target's records: a point fits if it has all of them, and more.
 */
#ifndef KRC_BACKUP_RESTORE_FITTING_POINTS_H
#define KRC_BACKUP_RESTORE_FITTING_POINTS_H

#include "backup/restore/restore.h"

enum { KRC_FITTING_MAX = 8 };

struct krc_fitting_points {
    size_t count; /* how many points fit; `ids` lists the newest first */
    /* The ids of the matching restore points, as text for a message. */
    char ids[KRC_FITTING_MAX * 24 + 24];
    bool is_finished; /* the target has just the records of an earlier point */
};

/*
 * Finds up to KRC_FITTING_MAX points, after the plan is made.  With a tag (point_tags.h), it finds
 * only points with that tag, including a point whose records are all in the target.
 */
int krc_restore_find_fitting_points(krc_restore *r, int tag,
                                    struct krc_fitting_points *fitting) KRC_MUST_USE;

#endif
