/*
 * Our membership in a consumer group: which partitions the group assigns to us, and revokes.
 *
 * Responses from the coordinator and calls of the application become events of a state machine
 * (kafka/groups/membership.h), whose actions are performed here.  One request is in flight at a
 * time: to join, to sync, or a heartbeat.
 *
 *   member.c             the state machine and the clock
 *   assigned.c           assignments, and the partitions that we own
 *   owned.c              what a commit needs of those partitions
 *   subscribed.c         topics and patterns that we subscribe to
 *   consumer_protocol.c  KIP-848 (group.protocol=consumer)
 *   classic_protocol.c   the classic protocol; leader_plan.c assigns when we are the leader
 *   group_commit.c       OffsetCommit, with or without a membership
 *   lease.h              how long the session lasts at least
 *   target.c             whether a member without partitions will get any
 *   trouble.c            errors and notes
 *   leave.c              leaving, also for a member that died
 *
 * Whoever reads the partitions looks at `owned` when `changes` has changed.  It calls
 * krc_member_confirm for ASSIGNED partitions, and krc_member_release for REVOKING ones, after
 * committing them, and for LOST ones; then krc_member_sweep.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_MEMBER_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_MEMBER_H

#include "kafka/cluster/membership/assigned.h"
#include "kafka/cluster/membership/subscribed.h"
#include "kafka/cluster/membership/target.h"
#include "kafka/cluster/membership/trouble.h"
#include "kafka/cluster/membership/unassigned.h"

/* Creates a member.  `settings` and what they point to must stay valid.  Add topics with
 * krc_member_subscribe. */
int krc_member_open(struct krc_membership **member, struct krc_requests *requests,
                    const struct krc_member_settings *settings, krc_error *error) KRC_MUST_USE;

/* Frees the member and sets `*member` to NULL, without leaving the group (krc_member_leave). */
void krc_member_close(struct krc_membership **member);

/* Returns the invariant that is violated, or NULL if all invariants hold (base/check.h). */
const char *krc_member_check(const struct krc_membership *member);

/* Joins the group, also after leaving it.  Subscribe to topics first. */
void krc_member_join(struct krc_membership *member);

/* Leaves the group.  All owned partitions are LOST at once; krc_member_has_left says when the
 * coordinator has answered.  The partitions of a static member stay reserved for it. */
void krc_member_leave(struct krc_membership *member);
bool krc_member_has_left(const struct krc_membership *member);

/* Treats the member as fenced: a request other than a heartbeat has failed with `error_code`, which
 * says that we are not a member, or the caller wants the same effect.  All owned partitions are
 * LOST, and we join as a new member, unless another member uses our group.instance.id. */
void krc_member_fenced(struct krc_membership *member, int16_t error_code);

/* Records that the application has polled, as max.poll.interval.ms requires. */
void krc_member_polled(struct krc_membership *member);

bool krc_member_has_any(const struct krc_membership *member, enum krc_owned_phase phase);

/* Returns whether a rebalance begins by revoking all partitions. */
bool krc_member_is_eager(const struct krc_membership *member);

void krc_member_confirm(struct krc_owned_partition *owned);
void krc_member_release(struct krc_owned_partition *owned);

/* Removes all released partitions from `owned` in one pass, and lets the rebalance continue. */
void krc_member_sweep(struct krc_membership *member);

/* Sends the next heartbeat now, because the coordinator has changes for us. */
void krc_member_heartbeat_now(struct krc_membership *member);

/* Returns whether other members may own this member's partitions by now.  No records should be
 * delivered until that is settled. */
bool krc_member_is_in_doubt(const struct krc_membership *member);

#endif
