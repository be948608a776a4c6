/*
 * Lets a restore that names no point resume the point of an interrupted restore, which is recorded
 * as point_marks.h describes.
 */
#ifndef KRC_BACKUP_RESTORE_OWN_POINT_H
#define KRC_BACKUP_RESTORE_OWN_POINT_H

#include "backup/restore/restore.h"

/* May replace the backup's point with the interrupted run's.  Call it before parts are listed. */
int krc_restore_resume_point(krc_restore *r) KRC_MUST_USE;

/*
 * After the plan: reports if the resumed point would also apply to topics that the other run did
 * not have.
 */
int krc_restore_check_resumed_point(krc_restore *r) KRC_MUST_USE;

/* After the plan: whether the target has restored records that are later than this earlier point. */
bool krc_restore_has_passed(const krc_restore *r, const struct krc_saved_point *point);

/*
 * A *mark* is an entry in the group krc-restore that names a run's point (point_marks.h).  The
 * first function sets this run's marks, once the existing marks are read and the topics exist.  The
 * second removes them when one topic, or all topics (NULL), are fully restored.
 */
int krc_restore_mark_point(krc_restore *r) KRC_MUST_USE;
int krc_restore_unmark_point(krc_restore *r, const struct krc_restore_topic *only) KRC_MUST_USE;

/* Renews the entries in the group krc-restore that name this run's restore point.  Call it between
 * rounds: the entries expire like any committed offsets, and a parallel run may delete entries that
 * it has not seen. */
int krc_restore_renew_marks(krc_restore *r) KRC_MUST_USE;

/* Returns whether the group krc-restore, when it was last read, recorded an unfinished restore of
 * the topic. */
bool krc_restore_is_marked(const krc_restore *r, const struct krc_restore_topic *t);

#endif
