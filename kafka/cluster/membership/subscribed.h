/*
 * The topics and patterns that a member subscribes to.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_SUBSCRIBED_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_SUBSCRIBED_H

#include "kafka/cluster/membership/assigned.h"

/* Subscribes to a topic, or to all that match a regular expression if `topic` starts with ^
 * (base/pattern.h).  KRC_E_INVALID: the name or the expression is invalid. */
int krc_member_subscribe(struct krc_membership *member, const char *topic,
                         krc_error *error) KRC_MUST_USE;

/* Replaces all subscriptions.  On error, they stay unchanged. */
int krc_member_set_topics(struct krc_membership *member, const char *const *topics, size_t count,
                          krc_error *error) KRC_MUST_USE;

void krc_member_unsubscribe(struct krc_membership *member);
bool krc_member_is_subscribed(const struct krc_membership *member, struct krc_bytes name);

/* Returns whether the metadata has the topic list that patterns need.  Once it does,
 * krc_member_find_topics adds the matching topics.  Deleted topics stay subscribed. */
bool krc_member_knows_topics(const struct krc_membership *member);
void krc_member_find_topics(struct krc_membership *member);

/* Fails if a pattern has hit a limit, so that topics may be missing from the subscription. */
int krc_member_check_patterns(const struct krc_membership *member, krc_error *error) KRC_MUST_USE;

#endif
