/*
 * Finds a committed transaction that the end of a range restores in part.
 *
 * In one partition that is certain: the transaction is open at the end, and has more records.  Between
 * partitions, markers tell which parts belong together.  Under KIP-890 each transaction has its own
 * producer epoch; otherwise only their times show that markers were written at once.
 */
#ifndef KRC_BACKUP_RESTORE_TORN_H
#define KRC_BACKUP_RESTORE_TORN_H

#include "backup/restore/cursor.h"

/* Tracks a part's transactions.  Call it for each item of the part's range. */
int krc_input_follow_transactions(const struct krc_restore_input *backup,
                                  struct krc_input_part *part, const struct krc_item *item,
                                  krc_error *error) KRC_MUST_USE;

/* Reports a partly restored transaction, and then returns 1.  Call it after the survey. */
int krc_input_report_torn(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

#endif
