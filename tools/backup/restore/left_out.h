/*
 * Reports the records that an end time leaves out.  A partition ends at the first record that has
 * reached that time.  Timestamps need not ascend, so older records may follow.
 */
#ifndef KRC_BACKUP_RESTORE_LEFT_OUT_H
#define KRC_BACKUP_RESTORE_LEFT_OUT_H

#include "backup/restore/cursor.h"

/*
 * Counts the older records after a cursor that has reached the end of its range, and warns of them.
 */
int krc_input_report_left_out(const struct krc_input_cursor *ended, krc_error *error) KRC_MUST_USE;

#endif
