/*
 * Keeps records as compressed batches in a temporary file, for lines without a manifest: they may mix
 * partitions, lack offsets, or come from a pipe.  The records of each partition are numbered from 1.
 */
#ifndef KRC_BACKUP_RESTORE_SPOOL_H
#define KRC_BACKUP_RESTORE_SPOOL_H

#include "backup/restore/input.h"

int krc_line_spool_open(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

/*
 * Adds a record.  Returns 1, or 0 if it is not selected or not in range.  KRC_E_CORRUPT: the offset
 * is out of order.
 */
int krc_line_spool_add(struct krc_restore_input *backup, const char *topic, int32_t partition,
                       const struct krc_record *record, krc_error *error) KRC_MUST_USE;
int krc_line_spool_flush(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;
void krc_line_spool_close(struct krc_restore_input *backup);

/* How many records came after the end of the range, but are within its times. */
int64_t krc_line_spool_left_out(const struct krc_input_part *part);

int krc_line_spool_source_new(struct krc_source **source, const struct krc_restore_input *backup,
                              const struct krc_input_part *part, krc_error *error) KRC_MUST_USE;

#endif
