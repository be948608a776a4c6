/*
 * What restore points mean for a restore.  It keeps to the one that is chosen.  Otherwise it compares
 * what it would write with the nearest one, to tell whether transactions and groups agree.
 */
#ifndef KRC_ADMIN_RESTORE_AT_POINT_H
#define KRC_ADMIN_RESTORE_AT_POINT_H

#include "admin/restore/backup.h"
#include "admin/restore/saved.h"

/* Reports if an archive has lost its newest point. */
int krc_backup_check_newest_point(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

/* Before the survey: loads the point, and gives each part its log in it. */
int krc_backup_choose_point(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

/* After it, for each topic: replaces its saved offsets by those that are to be restored. */
int krc_backup_adjust_groups(struct krc_backup *backup, const char *topic,
                             struct krc_saved_topic *saved, krc_error *error) KRC_MUST_USE;

/* Last: reports if the restored state may be one that never existed. */
int krc_backup_check_agreement(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

#endif
