/*
 * A *hole* is a range of a history's offsets for which it has no sound file.
 */
#ifndef KRC_BACKUP_REPAIR_HOLES_H
#define KRC_BACKUP_REPAIR_HOLES_H

#include "backup/repair/repair.h"

struct krc_hole {
    struct krc_mended_partition *partition;
    struct krc_mended_history *history;
    struct krc_offset_range offsets;
    const struct krc_manifest_file *file; /* that was there; NULL: unknown */
    /* Sets aside what is left there, right before it is replaced.  NULL: there is nothing. */
    int (*clear)(void *arg, const struct krc_hole *hole);
    void *arg;
};

/* Gives the history rows for it, or records it as lost.  Fill holes in the order of their offsets. */
int krc_fill_hole(struct krc_repairing *r, struct krc_hole hole) KRC_MUST_USE;

/* The same, but only if a commit has its file, or the cluster has all that remains of it, which begins at
 * this offset: 1 or 0. */
int krc_replace_file(struct krc_repairing *r, const struct krc_hole *hole,
                     int64_t remains_from) KRC_MUST_USE;

/* For a gap that has lost no record, but perhaps markers: takes those from the cluster, if it has them. */
int krc_fill_markers(struct krc_repairing *r, struct krc_hole gap) KRC_MUST_USE;

/* If the newest history needs a successor, saves all of the log as that. */
int krc_renew_history(struct krc_repairing *r, struct krc_mended_partition *p) KRC_MUST_USE;

#endif
