/*
 * Reports the offsets in a standby that would make a group of the backup skip records.
 */
#ifndef KRC_BACKUP_RESTORE_MOVED_GROUPS_H
#define KRC_BACKUP_RESTORE_MOVED_GROUPS_H

#include "backup/restore/restore.h"

/* Reports a group that stays ahead of the offset `wanted`. */
int krc_restore_report_moved_group(krc_restore *r, const struct krc_restore_group *g,
                                   int64_t wanted) KRC_MUST_USE;

/* The first function adds those of the standby's offsets that the backup lacks to `r->extra_offsets`.
 * The second reports them, once the stuck topics have left the plan. */
int krc_restore_collect_extra_offsets(krc_restore *r, const krc_committed_list *found) KRC_MUST_USE;
int krc_restore_report_extra_offsets(krc_restore *r) KRC_MUST_USE;

#endif
