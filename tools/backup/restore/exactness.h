/* Decides whether a service may take a restored offset over without an operator's check. */
#ifndef KRC_BACKUP_RESTORE_EXACTNESS_H
#define KRC_BACKUP_RESTORE_EXACTNESS_H

#include "backup/restore/restore.h"

/* Returns whether the restore writes all records from the group's saved offset on.  The input must
 * have been surveyed. */
bool krc_is_exact_restore(const krc_restore *r, const struct krc_restore_group *g);

#endif
