/*
 * Points the user to an earlier restore point, if no point was given.  Backups continue after a
 * disaster, so the newest point may lack the topics that are wanted.
 */
#ifndef KRC_BACKUP_RESTORE_EARLIER_POINT_H
#define KRC_BACKUP_RESTORE_EARLIER_POINT_H

#include "backup/restore/restore.h"

/* Reports the topics that are gone from the newest point.  Call it after the survey. */
int krc_input_report_gone_topics(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

/*
 * After the plan: reports if the target has an unfinished restore of a topic that is gone.  `plan`
 * plans a trial restore, which this function frees with `discard`.
 */
int krc_restore_check_interrupted(krc_restore *r, int (*plan)(krc_restore *trial),
                                  void (*discard)(krc_restore *trial)) KRC_MUST_USE;

#endif
