/*
 * Decides whether the option saved-retention may give a topic its saved retention, although Kafka may then
 * delete restored records at once.
 */
#ifndef KRC_BACKUP_RESTORE_OVERDUE_H
#define KRC_BACKUP_RESTORE_OVERDUE_H

#include "backup/restore/restore.h"

/* Sets the topic's `overdue`, and each partition's `overdue_until`.  The result depends on the time. */
int krc_restore_judge_overdue(krc_restore *r, struct krc_restore_topic *t) KRC_MUST_USE;

/* Reports if an existing topic gets a shorter retention, or if it is complete and its retention may
 * delete records that are still needed.  Call it after the topic's `changes` are listed. */
int krc_restore_report_retention(krc_restore *r, const struct krc_restore_topic *t) KRC_MUST_USE;

/* Whether the restore gives up all records of the partition before this offset of the backup. */
static inline bool krc_restore_gives_up(const struct krc_restore_topic *t,
                                        const struct krc_restore_partition *p, int64_t until)
{
    return t->overdue.are_given_up && p->overdue_until > 0 && until <= p->overdue_until;
}

#endif
