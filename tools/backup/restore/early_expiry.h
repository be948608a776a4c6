/*
 * Reports records that a standby has deleted although the original still keeps them.
 */
#ifndef KRC_BACKUP_RESTORE_EARLY_EXPIRY_H
#define KRC_BACKUP_RESTORE_EARLY_EXPIRY_H

#include "backup/restore/restore.h"

/* Call it once the topic's overdue records are known. */
int krc_restore_check_early_expiry(krc_restore *r, const struct krc_restore_topic *t) KRC_MUST_USE;

#endif
