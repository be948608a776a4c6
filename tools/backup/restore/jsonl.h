/*
 * JSON lines that no manifest describes: files, directories and standard input.
 */
#ifndef KRC_BACKUP_RESTORE_JSONL_H
#define KRC_BACKUP_RESTORE_JSONL_H

#include "backup/restore/backup.h"

/* From the paths that are no archives. */
int krc_backup_add_lines(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

#endif
