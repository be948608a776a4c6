/*
 * Finds partitions that a classic group has assigned to nobody.
 *
 * A static member that returns gets its old assignment, without a rebalance.  But a rebalance may
 * be due: partitions were added while the leader was away, the member has other topics now, or it
 * was killed between the two rebalances of a cooperative group.  Before Kafka 3.2, a leader that
 * returns is not even told that it leads.  So until its next rebalance, a static member compares
 * its topics with DescribeGroups.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_UNASSIGNED_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_UNASSIGNED_H

#include "kafka/cluster/membership/assigned.h"

/* Turns the check on or off after JoinGroup has succeeded.  `may_have_returned` means that we
 * joined as a static member without a member id. */
void krc_member_expect_unassigned(struct krc_membership *member, bool may_have_returned);

/* Returns whether an assigned topic is left over from the subscription that the member had before
 * it restarted. */
bool krc_member_rejects_topic(struct krc_membership *member, struct krc_bytes topic);

/* Sends DescribeGroups at first, and again when partitions were added.  Returns true if the group
 * needs a rebalance. */
bool krc_member_finds_unassigned(struct krc_membership *member);

/* Returns whether the check for unassigned partitions is in progress: DescribeGroups has not
 * responded, or its result has not caused the rebalance yet. */
bool krc_member_checks_unassigned(const struct krc_membership *member);

#endif
