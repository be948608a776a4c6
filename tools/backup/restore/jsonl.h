/*
 * JSON lines that no manifest describes: files, directories and standard input.
 */
#ifndef KRC_BACKUP_RESTORE_JSONL_H
#define KRC_BACKUP_RESTORE_JSONL_H

#include "backup/restore/backup.h"

/* Adds the JSON lines in the paths that are not archives. */
int krc_backup_add_lines(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

#endif
