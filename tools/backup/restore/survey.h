/*
 * Opens a backup for a restore.
 */
#ifndef KRC_BACKUP_RESTORE_SURVEY_H
#define KRC_BACKUP_RESTORE_SURVEY_H

#include "backup/restore/backup.h"

/* Opens the paths of KRC_OPTION_LOG_DIR or KRC_OPTION_JSONL, and chooses a point.  Close it after an error, too. */
int krc_backup_open(struct krc_backup *backup, enum krc_option paths,
                    krc_error *error) KRC_MUST_USE;
void krc_backup_close(struct krc_backup *backup);

/* Finds the partitions in the same paths. */
int krc_backup_list_parts(struct krc_backup *backup, enum krc_option paths,
                          krc_error *error) KRC_MUST_USE;

/* Reads and checks all batches of the selected parts, except what their checkpoints cover. */
int krc_backup_survey(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

#endif
