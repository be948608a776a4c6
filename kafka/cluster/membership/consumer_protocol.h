/*
 * The group protocol of KIP-848 (group.protocol=consumer): heartbeats report our state, and their
 * responses bring the assignment.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_CONSUMER_PROTOCOL_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_CONSUMER_PROTOCOL_H

#include "kafka/cluster/membership/assigned.h"

/* Sends a heartbeat.  The first one joins the group. */
void krc_member_heartbeat_consumer(struct krc_membership *member);

#endif
