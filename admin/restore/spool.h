/*
 * Keeps records as compressed batches in a temporary file, for a backup that mixes partitions or can
 * be read only once.  The records of each partition are numbered from 1; these are their offsets.
 */
#ifndef KRC_ADMIN_RESTORE_SPOOL_H
#define KRC_ADMIN_RESTORE_SPOOL_H

#include "admin/restore/backup.h"

/* The spool is the backup's state. */
int krc_spool_open(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

/* Leaves out what is not selected or not in range.  KRC_E_CORRUPT: the offset is out of order. */
int krc_spool_add(struct krc_backup *backup, const char *topic, int32_t partition,
                  const struct krc_record *record, krc_error *error) KRC_MUST_USE;
int krc_spool_flush(struct krc_backup *backup, krc_error *error) KRC_MUST_USE;

/* For struct krc_backup_ops. */
void krc_spool_close(struct krc_backup *backup);
int krc_spool_seek(struct krc_backup_cursor *cursor, int64_t offset, krc_error *error) KRC_MUST_USE;
int krc_spool_next(struct krc_backup_cursor *cursor, krc_error *error) KRC_MUST_USE;
void krc_spool_end(struct krc_backup_cursor *cursor);

#endif
