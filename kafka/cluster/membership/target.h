/*
 * Finds out whether a member without partitions is going to get any.
 *
 * With the consumer protocol (KIP-848), heartbeats do not tell.  Another member may still hold the
 * partitions, and since Kafka 4.3 a coordinator waits for group.consumer.assignment.interval.ms
 * between two assignments.  Only ConsumerGroupDescribe shows a member's target assignment.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_TARGET_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_TARGET_H

#include "kafka/cluster/membership/assigned.h"

/* Returns whether partitions may be on their way to a stable member that owns none.  It asks the
 * coordinator at most once per heartbeat.  If the coordinator refuses to tell, it returns false. */
bool krc_member_expects_partitions(struct krc_membership *member);

#endif
