/*
 * Which offsets of which histories (docs/reference/store.md) of a replay are restored.
 */
#ifndef KRC_ADMIN_RESTORE_HISTORIES_H
#define KRC_ADMIN_RESTORE_HISTORIES_H

#include "admin/restore/backup.h"
#include "output/archive.h"

/* Adds the archive's partitions with their `history` and `spans`, and reports what they lack. */
int krc_backup_choose_histories(struct krc_backup *backup, const struct krc_archive *archive,
                                krc_error *error) KRC_MUST_USE;

#endif
