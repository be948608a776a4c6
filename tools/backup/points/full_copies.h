/*
 * Which compacted partitions a backup saves anew.  One round finds them as it publishes a point, and the
 * next gives each a new history.  No I/O.
 */
#ifndef KRC_BACKUP_POINTS_FULL_COPIES_H
#define KRC_BACKUP_POINTS_FULL_COPIES_H

#include <stdatomic.h>

#include "backup/points/point.h"

/* Set the first two; the rest begins as zero. */
struct krc_full_copies {
    int64_t every_ms;
    int64_t before_ms; /* later copies are never due, so that a run can end */
    /* The values are the histories that end: in the next round, and in this one. */
    struct krc_partition_map due, begun;
    atomic_bool is_any_due;
};

/* Sets `copied_ms`, by the archive's `last` point.  `is_anew`: the log's history has begun since. */
void krc_point_date_copy(const struct krc_saved_point *point, struct krc_point_log *log,
                         const struct krc_saved_point *last, bool is_anew);

/* 1: the log gets a new copy; 0: it needs none. */
int krc_full_copies_check(struct krc_full_copies *copies, const struct krc_saved_point *point,
                          const struct krc_point_log *log, krc_error *error) KRC_MUST_USE;

/* Between two rounds.  False: no copy is due. */
bool krc_full_copies_begin(struct krc_full_copies *copies);

void krc_full_copies_free(struct krc_full_copies *copies);

#endif
