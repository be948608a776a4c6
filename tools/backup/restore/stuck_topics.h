/*
 * Keeps a topic that cannot follow the backup from stopping a standby's other topics.
 */
#ifndef KRC_BACKUP_RESTORE_STUCK_TOPICS_H
#define KRC_BACKUP_RESTORE_STUCK_TOPICS_H

#include "backup/restore/restore.h"

/* Names the stuck topics, and takes them and their groups' offsets out of the plan.  Call it once all
 * topics are checked, while the findings are still held back. */
int krc_restore_leave_stuck_topics(krc_restore *r) KRC_MUST_USE;

/* For a restore without the option "standby": names that option if it would help. */
int krc_restore_suggest_standby(krc_restore *r) KRC_MUST_USE;

#endif
