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

/* Returns whether the group knows all of the member's topics, and is not changing its assignment. */
static inline bool krc_member_is_stable(const struct krc_membership *member)
{
    return member->state == KRC_MEMBER_STABLE && member->unresolved == 0 && !member->has_new_topics;
}

/*
 * Returns whether a run with an end has all the partitions that it is going to get, which may be none.
 * `is_followed`: the member is stable, and its reader has applied all changes.  For a member without
 * partitions, this asks the coordinator at most once per heartbeat.
 */
bool krc_member_has_final_assignment(struct krc_membership *member, bool is_followed);

#endif
