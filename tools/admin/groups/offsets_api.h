/* Reads and writes an admin handle's offsets, wherever they are stored.  Plans use it. */
#ifndef KRC_ADMIN_GROUPS_OFFSETS_API_H
#define KRC_ADMIN_GROUPS_OFFSETS_API_H

#include "admin/handle.h"
#include "admin/groups/store_offsets.h"

/*
 * Reads the offsets and the description of a group, or of all groups (NULL), into new lists.  The
 * caller frees both, even after an error.  A group that a store lacks is not an error.
 * KRC_E_INCOMPLETE as krc_group_cluster_read.
 */
int krc_admin_read(krc_admin *admin, const char *group, krc_committed_list **offsets,
                   krc_group_list **groups, krc_error *error) KRC_MUST_USE;

/* Runs the checks of krc_admin_set_offsets that need no logs.  `options` only supplies labels. */
int krc_admin_check_rows(krc_admin *admin, const krc_committed_list *offsets,
                         const krc_options *options, krc_error *error) KRC_MUST_USE;

/* Commits a list of offsets.  An offset store uses the `reason`, `before` and `replaces` of `how`.
 * For a cluster, `is_committed` is filled as by krc_group_cluster_commit. */
int krc_admin_write(krc_admin *admin, const krc_committed_list *offsets,
                    struct krc_committed_place how, bool *is_committed,
                    krc_error *error) KRC_MUST_USE;

#endif
