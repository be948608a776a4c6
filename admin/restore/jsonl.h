/*
 * JSON lines as a backup: files, standard input, or the directories of replays.
 */
#ifndef KRC_ADMIN_RESTORE_JSONL_H
#define KRC_ADMIN_RESTORE_JSONL_H

#include "admin/restore/backup.h"

extern const struct krc_backup_ops krc_jsonl_backup;

#endif
