/*
 * The partitions of a backup that are in a broker's log directories, or in segments without a manifest.
 */
#ifndef KRC_BACKUP_RESTORE_DIRECTORIES_H
#define KRC_BACKUP_RESTORE_DIRECTORIES_H

#include "backup/restore/input.h"

/* Adds the partitions in the paths that are not archives. */
int krc_input_add_directories(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

#endif
