/*
 * Tells the application why a member was refused, has lost its partitions, or makes no progress.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_TROUBLE_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_TROUBLE_H

#include "kafka/cluster/membership/assigned.h"

/* Explains why the member is in state REFUSED. */
int krc_member_explain(const struct krc_membership *member, krc_error *error);

void krc_member_note_late(struct krc_membership *member);
void krc_member_note_expiry(const struct krc_membership *member);
void krc_member_look(struct krc_membership *member, struct krc_stall_scan *scan);

#endif
