/*
 * A time ends a partition at the first record that has reached it.  Timestamps need not ascend, so
 * earlier records may follow.
 */
#ifndef KRC_BACKUP_RESTORE_LEFT_OUT_H
#define KRC_BACKUP_RESTORE_LEFT_OUT_H

#include "backup/restore/cursor.h"

/* Counts those after a cursor that has reached the end of its range, and warns of them. */
int krc_backup_report_left_out(const struct krc_backup_cursor *ended,
                               krc_error *error) KRC_MUST_USE;

#endif
