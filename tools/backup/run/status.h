/*
 * What krc status prints beyond the fields of struct krc_backup_status.
 */
#ifndef KRC_BACKUP_RUN_STATUS_H
#define KRC_BACKUP_RUN_STATUS_H

#include "krc-admin.h"

/* Whether the last run has failed, but has no `failure`, because a repair has removed the cause. */
bool krc_last_run_was_mended(const struct krc_backup_status *status);

#endif
