/*
 * Decides which compacted partitions a backup saves again in full.  One round finds them as it
 * publishes a point, and the next round gives each a new history.  No I/O.
 */
#ifndef KRC_BACKUP_POINTS_FULL_COPIES_H
#define KRC_BACKUP_POINTS_FULL_COPIES_H

#include <stdatomic.h>

#include "backup/points/point.h"

/* Set `every_ms` and `before_ms`, and zero the rest. */
struct krc_full_copies {
    int64_t every_ms;
    /* A full copy made after this time is never due for renewal, so that a run can end. */
    int64_t before_ms;
    /* The partitions to save again in the next round (`due`) and in this round (`begun`).  Each
     * maps to the number of the history that ends. */
    struct krc_partition_map due, begun;
    atomic_bool is_any_due;
};

/* Sets the log's `copied_ms`, using the archive's previous point, `last`.  `is_anew`: the log's
 * history began after that point. */
void krc_point_date_copy(const struct krc_saved_point *point, struct krc_point_log *log,
                         const struct krc_saved_point *last, bool is_anew);

/* Checks whether the log is due for a new full copy.  Returns 1 or 0. */
int krc_full_copies_check(struct krc_full_copies *copies, const struct krc_saved_point *point,
                          const struct krc_point_log *log, krc_error *error) KRC_MUST_USE;

/* Begins the copies that are due; call it between two rounds.  Returns false if no copy is due. */
bool krc_full_copies_begin(struct krc_full_copies *copies);

void krc_full_copies_free(struct krc_full_copies *copies);

#endif
