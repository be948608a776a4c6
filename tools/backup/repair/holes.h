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
    const struct krc_manifest_file *file; /* the file that had these offsets; NULL: unknown */
    /* Moves what is left of the damaged file aside, right before the file is replaced.  It is NULL
     * if nothing is left. */
    int (*clear)(void *arg, const struct krc_hole *hole);
    void *arg;
};

/*
 * Adds rows for the hole to its history, or records the hole as lost.  Fill holes in the order of
 * their offsets.
 */
int krc_fill_hole(struct krc_repairing *r, struct krc_hole hole) KRC_MUST_USE;

/*
 * Like krc_fill_hole, but only if a commit carries the file, or the cluster has everything that
 * remains of the file, from `remains_from` on.  Returns 1 if it has filled the hole, else 0.
 */
int krc_replace_file(struct krc_repairing *r, const struct krc_hole *hole,
                     int64_t remains_from) KRC_MUST_USE;

/* Fills a gap that has lost no record, but perhaps markers, if the cluster has those markers. */
int krc_fill_markers(struct krc_repairing *r, struct krc_hole gap) KRC_MUST_USE;

/* Saves the whole log as a new history, if the newest history needs a successor. */
int krc_renew_history(struct krc_repairing *r, struct krc_mended_partition *p) KRC_MUST_USE;

#endif
