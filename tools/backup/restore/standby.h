/*
 * Tells whether a restore belongs to a standby, which is restored again after each backup.
 */
#ifndef KRC_BACKUP_RESTORE_STANDBY_H
#define KRC_BACKUP_RESTORE_STANDBY_H

#include <krc-admin.h>

/*
 * Call the first function after planning a restore that resumes an interrupted restore; it sets
 * `is_behind`.  Call the second after a restore has ended.
 */
int krc_restore_recognise_standby(krc_restore *r) KRC_MUST_USE;
int krc_restore_record_completion(krc_restore *r) KRC_MUST_USE;

/* Whether the plan only finishes a standby's earlier point, so that another restore should follow. */
bool krc_restore_is_behind(const krc_restore *r);

#endif
