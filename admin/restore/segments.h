/*
 * Log segments as a backup: a replay's, or a broker's log directories.
 */
#ifndef KRC_ADMIN_RESTORE_SEGMENTS_H
#define KRC_ADMIN_RESTORE_SEGMENTS_H

#include "admin/restore/backup.h"

extern const struct krc_backup_ops krc_segments_backup;

#endif
