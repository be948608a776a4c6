/*
 * What the files of a group member share.  A file calls only files that are listed above it:
 *
 *     rebalance.c, leave.c   how a member gets partitions, and gives them up
 *     member.c, alone.c      a member with a coordinator; a member without one
 *     calls.c                krc_join, and the other calls of a member
 */
#ifndef KRC_CONSUMER_GROUP_PRIVATE_H
#define KRC_CONSUMER_GROUP_PRIVATE_H

#include "consumer/private.h"

/* ---- rebalance.c ---------------------------------------------------------------------------- */

/* Raises the event ASSIGNED, REVOKED or FENCED of a partition; with rebalance.sets, adds it to a set. */
int krc_report_moved(krc *handle, enum krc_event_type type, const char *topic, int32_t partition,
                     krc_error *error) KRC_MUST_USE;

/* Raises the event for the set that krc_report_moved has collected.  False: nothing was raised. */
bool krc_report_set(krc *handle, enum krc_event_type type, bool even_if_empty);

/* Assigns a partition at its committed offset, and reports the assignment. */
int krc_accept_assigned(krc *handle, struct krc_topic *topic, const struct krc_log_place *log,
                        int32_t partition, bool is_new, krc_error *error) KRC_MUST_USE;

/* Takes the next step of a revocation.  Returns 1 once the partition may be removed. */
int krc_revoke_assigned(struct krc_assigned_partition *assigned, krc_error *error) KRC_MUST_USE;

/* Calls krc_revoke_assigned for all partitions, and removes each partition that is ready. */
int krc_revoke_all(krc *handle, krc_error *error) KRC_MUST_USE;

/* Commits the offsets of all revoked partitions together. */
void krc_commit_revoked(krc *handle);

/* ---- leave.c -------------------------------------------------------------------------------- */

/* Unassigns the partition, and releases it to the group. */
void krc_release_owned(krc *handle, struct krc_owned_partition *owned);

/* Unassigns all partitions, and tells the coordinator that the member leaves. */
void krc_quit_group(krc *handle);

/* Advances krc_leave_async.  Each poll calls it while handle->leaving is set. */
void krc_advance_leaving(krc *handle);

/* The `close` and `lingers` operations of a group's krc_assigner. */
void krc_leave_on_close(krc *handle);
bool krc_is_still_leaving(const krc *handle);

/* ---- member.c, alone.c ---------------------------------------------------------------------- */

int krc_begin_membership(krc *handle, const char *const *topics, size_t count,
                         krc_error *error) KRC_MUST_USE;
int krc_begin_alone(krc *handle, const char *const *topics, size_t count,
                    krc_error *error) KRC_MUST_USE;

#endif
