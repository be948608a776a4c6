/*
 * Tells whether a restore belongs to a standby, which is restored again after each backup.
 */
#ifndef KRC_BACKUP_RESTORE_STANDBY_H
#define KRC_BACKUP_RESTORE_STANDBY_H

#include "backup/restore/restore.h"

/* Sets `r->is_standby`.  Call it after planning a restore that resumes an earlier restore point. */
int krc_restore_recognise_standby(krc_restore *r) KRC_MUST_USE;

/* Records in the store that the restore has ended. */
int krc_restore_record_completion(krc_restore *r) KRC_MUST_USE;

/* Returns 1 if the store shows that a restore into this topic of the target has ended. */
int krc_restore_was_completed(krc_restore *r, const struct krc_restore_topic *t) KRC_MUST_USE;

#endif
