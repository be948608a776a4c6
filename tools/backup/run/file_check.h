/*
 * Looks whether the files that a backup's points need are still there.  It reads no records.
 */
#ifndef KRC_BACKUP_RUN_FILE_CHECK_H
#define KRC_BACKUP_RUN_FILE_CHECK_H

#include "backup/points/judge.h"

enum krc_checked_files {
    KRC_CHECK_DAMAGED, /* those of the partitions that had damage */
    KRC_CHECK_ALL,     /* this reads every commit */
};

/* Replaces `damage` by the first that each log of the point has now, and by the first missing file of
 * each history that only earlier points have. */
int krc_check_files(struct krc_damage_list *damage, enum krc_checked_files which,
                    const struct krc_saved_point *point, const char *archive,
                    const krc_config *config, krc_error *error) KRC_MUST_USE;

#endif
