/*
 * JSON lines that no manifest describes: files, directories and standard input.
 */
#ifndef KRC_BACKUP_RESTORE_JSONL_H
#define KRC_BACKUP_RESTORE_JSONL_H

#include "backup/restore/input.h"

/* Adds the JSON lines in the paths that are not archives. */
int krc_input_add_lines(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

#endif
