/*
 * Backups go on after a disaster, so the newest point may be one without the topics that are wanted.
 * A restore that has not been given a point therefore names the earlier one.
 */
#ifndef KRC_BACKUP_RESTORE_EARLIER_POINT_H
#define KRC_BACKUP_RESTORE_EARLIER_POINT_H

#include "backup/restore/restore.h"

/* After the survey. */
int krc_backup_report_gone_topics(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

/* After the plan: reports if the target has an unfinished restore of such a topic.  `plan` plans the
 * restore that it gets, which this function frees with `discard`. */
int krc_restore_check_interrupted(krc_restore *r, int (*plan)(krc_restore *trial),
                                  void (*discard)(krc_restore *trial)) KRC_MUST_USE;

#endif
