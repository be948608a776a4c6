/*
 * Opens a backup for a restore.
 */
#ifndef KRC_BACKUP_RESTORE_SURVEY_H
#define KRC_BACKUP_RESTORE_SURVEY_H

#include "backup/restore/input.h"

/* Opens the paths of KRC_OPTION_LOG_DIR or KRC_OPTION_JSONL, and chooses a point.  Close it after an error, too. */
int krc_input_open(struct krc_restore_input *backup, enum krc_option paths,
                   krc_error *error) KRC_MUST_USE;
void krc_input_close(struct krc_restore_input *backup);

/* Finds the partitions in the paths that krc_input_open has opened. */
int krc_input_list_parts(struct krc_restore_input *backup, enum krc_option paths,
                         krc_error *error) KRC_MUST_USE;

/* Reads and checks all batches of the selected parts, except what their checkpoints cover. */
int krc_input_survey(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

#endif
