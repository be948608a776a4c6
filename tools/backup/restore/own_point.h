/*
 * A restore that names no point continues with that of an interrupted one, which point_marks.h has.
 */
#ifndef KRC_BACKUP_RESTORE_OWN_POINT_H
#define KRC_BACKUP_RESTORE_OWN_POINT_H

#include "backup/restore/restore.h"

/* Before the backup's parts are listed: may replace its point. */
int krc_restore_resume_point(krc_restore *r) KRC_MUST_USE;

/* After the plan: reports if that point would also apply to topics that the other run did not have. */
int krc_restore_check_resumed_point(krc_restore *r) KRC_MUST_USE;

/* Once the marks are read and the topics exist; and when all is restored in one of them, or (NULL) in all. */
int krc_restore_mark_point(krc_restore *r) KRC_MUST_USE;
int krc_restore_unmark_point(krc_restore *r, const struct krc_restore_topic *only) KRC_MUST_USE;

/* Between rounds.  Marks expire as offsets do, and a parallel run may delete those that it has not seen. */
int krc_restore_renew_marks(krc_restore *r) KRC_MUST_USE;

/* By the marks that were read last. */
bool krc_restore_is_marked(const krc_restore *r, const struct krc_restore_topic *t);

#endif
