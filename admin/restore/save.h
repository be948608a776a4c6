/*
 * krc_admin_save_groups for a backup that calls it again and again.
 */
#ifndef KRC_ADMIN_RESTORE_SAVE_H
#define KRC_ADMIN_RESTORE_SAVE_H

#include "admin/handle.h"
#include "base/partition_map.h"

/* It warns only of those share groups that are not yet in `share_groups`, and adds them. */
int krc_save_groups_again(krc_admin *admin, const char *directory, const krc_options *options,
                          struct krc_partition_map *share_groups, krc_error *error) KRC_MUST_USE;

#endif
