/*
 * Remembers what earlier runs have done to a standby, which is restored again after each backup.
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

/* These functions load and store each topic's `earlier`.  The target's topics must be looked up. */
int krc_restore_recall_topic(krc_restore *r, struct krc_restore_topic *t) KRC_MUST_USE;
int krc_restore_record_topics(krc_restore *r) KRC_MUST_USE;

/* These functions load and store the offsets that restores have committed for each group. */
int krc_restore_recall_group(krc_restore *r, struct krc_restore_group *g) KRC_MUST_USE;
int krc_restore_record_groups(krc_restore *r) KRC_MUST_USE;

#endif
