/*
 * The classic group protocol: JoinGroup waits for all members, then SyncGroup distributes the
 * assignment that the leader made; heartbeats keep the membership.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_CLASSIC_PROTOCOL_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_CLASSIC_PROTOCOL_H

#include "kafka/cluster/membership/assigned.h"

/* These send JoinGroup, SyncGroup and Heartbeat. */
void krc_member_join_classic(struct krc_membership *member);
void krc_member_sync_classic(struct krc_membership *member);
void krc_member_heartbeat_classic(struct krc_membership *member);

/* Returns REBALANCE if owned partitions are kept during a rebalance, else REBALANCE_EAGER. */
enum krc_member_event krc_member_rebalance_event(const struct krc_membership *member);

/* Returns whether we are the leader and topics or partitions were added since our plan. */
bool krc_member_plan_is_old(const struct krc_membership *member);

#endif
