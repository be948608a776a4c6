/*
 * Applies restore points to a restore.  If a point is chosen, the restore keeps to it.  Otherwise
 * the nearest point is loaded, and agreement.h compares it with what the restore would write.
 */
#ifndef KRC_BACKUP_RESTORE_AT_POINT_H
#define KRC_BACKUP_RESTORE_AT_POINT_H

#include "backup/restore/input.h"
#include "backup/restore/saved.h"

/* Reports if an archive has lost its newest point. */
int krc_input_check_newest_point(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

/* Loads the point that krc_input_choose_point will take, while its archive is still being opened.
 * Returns NULL if that fails; krc_input_choose_point then says why. */
const struct krc_saved_point *krc_input_load_point_early(struct krc_restore_input *backup,
                                                         struct krc_storage *storage);

/* Loads the restore point, which determines the history to read for each partition.  Call it before
 * the partitions are listed. */
int krc_input_choose_point(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

/* Fills `backup->gone` with the topics that the newest restore point no longer has.  Call it after
 * krc_input_choose_point. */
int krc_input_find_gone_topics(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

/*
 * Replaces the point that krc_input_choose_point has chosen.  Returns 0, and changes nothing, if
 * the backup lacks the point `id`.
 */
int krc_input_replace_point(struct krc_restore_input *backup, int64_t id,
                            krc_error *error) KRC_MUST_USE;

/* Whether a range or a history was requested.  If so, the restore uses no restore point by
 * default. */
bool krc_input_has_range_or_history(const struct krc_restore_input *backup);

/* Links each partition of the input to its entry in the restore point.  Call it before the input is
 * read and checked (survey.h). */
int krc_input_apply_point(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

/*
 * These replace a topic's saved settings and offsets with the values to restore.  Call them for
 * each topic after the survey.  `part` is any selected part of the topic.
 */
int krc_input_adjust_settings(struct krc_restore_input *backup, const struct krc_input_part *part,
                              struct krc_saved_topic *saved, krc_error *error) KRC_MUST_USE;
int krc_input_adjust_groups(struct krc_restore_input *backup, const char *topic,
                            struct krc_saved_topic *saved, krc_error *error) KRC_MUST_USE;

/* Reports what the backup lacks of the restore point, if the restore uses a point.  Call it
 * last. */
int krc_input_check_point(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

static inline bool krc_is_short_of_point(const struct krc_input_part *part)
{
    return part->in_point != NULL && part->place != NULL &&
           part->read_until < part->in_point->until;
}

#endif
