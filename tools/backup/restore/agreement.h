/* Checks whether the transactions and groups of a restore without a point belong together. */
#ifndef KRC_BACKUP_RESTORE_AGREEMENT_H
#define KRC_BACKUP_RESTORE_AGREEMENT_H

#include "backup/restore/input.h"

/*
 * Reports if the restored state may be one that never existed.  The groups must have been adjusted
 * (at_point.h).
 */
int krc_input_check_agreement(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

#endif
