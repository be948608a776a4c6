/*
 * Groups and their offsets in a cluster or a log directory, through a consumer's handle.
 */
#ifndef KRC_ADMIN_GROUPS_GROUPS_H
#define KRC_ADMIN_GROUPS_GROUPS_H

#include "admin/committed.h"

/* A share group (KIP-932) has no committed offsets, and its members own no partitions. */
bool krc_group_is_share(const struct krc_group *group);

/* Fails with KRC_E_UNSUPPORTED for a share group.  `group` may be NULL. */
int krc_group_check_offsets(const struct krc_group *group, krc_error *error) KRC_MUST_USE;

krc_group_list *krc_group_list_new(void); /* NULL: out of memory */

/* Returns the error of the first group in the list that could not be read. */
int krc_groups_first_error(const krc_group_list *groups, krc_error *error) KRC_MUST_USE;

/* Copies a group, whose `members` is an array of struct krc_member; the list must not have it yet. */
int krc_group_list_add(krc_group_list *groups, const struct krc_group *group,
                       krc_error *error) KRC_MUST_USE;

/*
 * Reads a group, or all (NULL), from __consumer_offsets in log directories.  Offsets are loaded as
 * a coordinator loads them: if a commit is pending in an open transaction, the last final commit
 * counts.  Groups come with their members.  Adds to both lists; on an error, free them.
 *
 * KRC_E_NOT_FOUND: the directories have no group log.  KRC_E_CORRUPT, KRC_E_IO: the log, or a
 * record in it, which the message names.  KRC_E_UNSUPPORTED: a record of a newer version; or the
 * named group is a share group, which is added all the same.
 */
int krc_group_log_read(const krc *krc, const char *group, krc_committed_list *offsets,
                       krc_group_list *groups, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_group_log_read, but asks a cluster's coordinators, which do not report pending offsets.
 * KRC_E_NOT_FOUND: no such group.  KRC_E_STATE: the handle reads log directories.  Other errors as
 * in krc_load_topics.  When reading all groups, a group that fails stores its own error, and has no
 * offsets.  `offsets` may be NULL: then they are not requested.  KRC_E_INCOMPLETE: the lists are
 * filled, but may lack groups (coordinators.h).
 */
int krc_group_cluster_read(krc *krc, const char *group, krc_committed_list *offsets,
                           krc_group_list *groups, krc_error *error) KRC_MUST_USE;

/*
 * Commits a list to a cluster's groups, without being a member; a leader epoch that the partition
 * has not reached is left out.  First checks that all partitions exist (KRC_E_NOT_FOUND) with the
 * same topic ids (KRC_E_MISMATCH), and that no group has members (KRC_E_BUSY, which names the
 * members).  Later errors say what was committed until then: KRC_E_BUSY: members have joined since.
 * KRC_E_REFUSED: the coordinator has refused some offsets.  KRC_E_TIMEOUT, KRC_E_IO: no response;
 * it is not known whether the offsets were committed.  `is_committed`, if not NULL, has an element
 * for each row; the element is set if the row is known to be committed, even after an error.
 */
int krc_group_cluster_commit(krc *krc, const krc_committed_list *list, bool *is_committed,
                             krc_error *error) KRC_MUST_USE;

/*
 * Deletes a cluster's group with all its offsets, or only the offsets of a list, which has one
 * group.  KRC_E_BUSY: the group has members, which the message names; a list is refused only if a
 * member may be subscribed to one of its topics.  KRC_E_REFUSED: the
 * coordinator has refused; if it refused only some offsets, the message names the first of them,
 * and the others are deleted.  KRC_E_TIMEOUT, KRC_E_IO: no response; it is not known whether they
 * were deleted.
 */
int krc_group_cluster_delete(krc *krc, const char *group, krc_error *error) KRC_MUST_USE;
int krc_group_cluster_delete_offsets(krc *krc, const krc_committed_list *list,
                                     krc_error *error) KRC_MUST_USE;

#endif
