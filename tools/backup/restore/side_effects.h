/*
 * Reports what a correct restore does that may surprise the target's applications.
 */
#ifndef KRC_BACKUP_RESTORE_SIDE_EFFECTS_H
#define KRC_BACKUP_RESTORE_SIDE_EFFECTS_H

#include "backup/restore/restore.h"

/* Adds the findings to the plan.  Call it once the progress is known. */
int krc_restore_report_side_effects(krc_restore *r) KRC_MUST_USE;

#endif
