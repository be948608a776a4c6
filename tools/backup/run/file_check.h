/* Checks whether the files that a backup's points need still exist.  It reads no records. */
#ifndef KRC_BACKUP_RUN_FILE_CHECK_H
#define KRC_BACKUP_RUN_FILE_CHECK_H

#include "backup/points/judge.h"

/* A slice selects the partitions whose names hash into a part of [0, KRC_SLICE_END).  Partitions
 * that had damage are checked in any case. */
enum { KRC_SLICE_END = 1 << 16 };
struct krc_file_slice {
    int64_t from, to;
};
#define KRC_CHECK_DAMAGED ((struct krc_file_slice){0, 0})
/* Checks all partitions, which requires reading every commit. */
#define KRC_CHECK_ALL ((struct krc_file_slice){0, KRC_SLICE_END})

/*
 * Replaces `damage` by the first damage that each log of the point has now, and by the first
 * missing file of each history that only earlier points have.
 */
int krc_check_files(struct krc_damage_list *damage, struct krc_file_slice which,
                    const struct krc_saved_point *point, const char *archive,
                    const krc_config *config, krc_error *error) KRC_MUST_USE;

#endif
