/* Checks whether the transactions and groups of a restore without a point belong together. */
#ifndef KRC_BACKUP_RESTORE_AGREEMENT_H
#define KRC_BACKUP_RESTORE_AGREEMENT_H

#include "backup/restore/backup.h"

/*
 * Reports if the restored state may be one that never existed.  The groups must have been adjusted
 * (at_point.h).
 */
int krc_backup_check_agreement(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

#endif
