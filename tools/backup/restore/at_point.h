/*
 * What restore points mean for a restore.  It keeps to the one that is chosen.  Otherwise it loads the
 * nearest one, with which agreement.h compares what it would write.
 */
#ifndef KRC_BACKUP_RESTORE_AT_POINT_H
#define KRC_BACKUP_RESTORE_AT_POINT_H

#include "backup/restore/backup.h"
#include "backup/restore/saved.h"

/* Reports if an archive has lost its newest point. */
int krc_backup_check_newest_point(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

/* Before the parts are listed: loads the point, which chooses their histories. */
int krc_backup_choose_point(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

/* After that: fills `gone`. */
int krc_backup_find_gone_topics(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

/* After that: keeps to this point instead.  0: the backup lacks it, and nothing has changed. */
int krc_backup_replace_point(struct krc_backup *backup, int64_t id, krc_error *error) KRC_MUST_USE;

/* Then the restore keeps to no point by default. */
bool krc_backup_has_range_or_history(const struct krc_backup *backup);

/* Before the survey: gives each part its log in the point. */
int krc_backup_apply_point(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

/* After it, for each topic: these replace its saved settings and offsets by those that are to be
 * restored.  `part`: any selected one of the topic. */
int krc_backup_adjust_settings(struct krc_backup *backup, const struct krc_backup_part *part,
                               struct krc_saved_topic *saved, krc_error *error) KRC_MUST_USE;
int krc_backup_adjust_groups(struct krc_backup *backup, const char *topic,
                             struct krc_saved_topic *saved, krc_error *error) KRC_MUST_USE;

/* Last, if it keeps to a point: reports what the backup lacks of that. */
int krc_backup_check_point(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

static inline bool krc_is_short_of_point(const struct krc_backup_part *part)
{
    return part->in_point != NULL && part->place != NULL &&
           part->read_until < part->in_point->until;
}

#endif
