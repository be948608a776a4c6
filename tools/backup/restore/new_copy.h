/*
 * Lets a standby continue in a new full copy of a compacted partition.
 *
 * The new copy has the same offsets, so the checkpoint of the earlier copy stays valid.  But it lacks
 * records that the standby has, so two questions can only be answered by reading the standby.
 */
#ifndef KRC_BACKUP_RESTORE_NEW_COPY_H
#define KRC_BACKUP_RESTORE_NEW_COPY_H

#include "backup/restore/restore.h"

/* Reports if a key would end with another value than in the copy, as after a missed tombstone. */
int krc_restore_compare_keys(krc_restore *r, const struct krc_restore_topic *t,
                             const struct krc_restore_partition *p) KRC_MUST_USE;

/* Translates a group's offset that lies inside a mapping of an earlier copy. */
int krc_restore_find_unread(krc_restore *r, const struct krc_restore_partition *p,
                            const struct krc_restore_mapping *mapping,
                            struct krc_group_stop *stop) KRC_MUST_USE;

#endif
