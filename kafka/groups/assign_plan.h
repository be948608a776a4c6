/*
 * The input and output of an assignor.  Members, topics and partitions are numbered; the partitions
 * of a topic have consecutive numbers.  The assignor sets the owner of each partition.
 */
#ifndef KRC_KAFKA_GROUPS_ASSIGN_PLAN_H
#define KRC_KAFKA_GROUPS_ASSIGN_PLAN_H

#include "kafka/groups/subscription.h"

struct krc_assign_member {
    struct krc_bytes id;
    struct krc_bytes instance_id; /* data NULL: not a static member */
    struct krc_subscription subscription;
};

struct krc_assign_topic {
    struct krc_bytes name;
    int32_t partition_count;
};

struct krc_assign_plan;

struct krc_assignor {
    const char *name;
    bool cooperative; /* members keep their partitions during a rebalance (KIP-429) */

    /* These operations write a subscription's user data, and read from a subscription which
     * partitions its member owned.  They are NULL if the assignor ignores previous assignments. */
    int (*user_data)(struct krc_buffer *out, struct krc_claims *owned, krc_error *error);
    int (*claims)(const struct krc_subscription *subscription, struct krc_claims *claims,
                  struct krc_arena *arena, krc_error *error);

    int (*order)(const void *a, const void *b); /* sorts the members, for qsort */
    int (*assign)(struct krc_assign_plan *plan, krc_error *error);
};

enum { KRC_NOBODY = -1 };

struct krc_plan_topic {
    struct krc_bytes name;
    int32_t first; /* the number that the topic's partition 0 has in the plan */
    int32_t partition_count;
    int32_t *subscribers; /* the indexes of the subscribed members, in ascending order */
    int32_t subscriber_count;
};

struct krc_assign_plan {
    const struct krc_assignor *assignor;
    const struct krc_assign_member **members; /* in the assignor's order */
    int32_t member_count;
    struct krc_plan_topic *topics; /* sorted by name; only those with partitions and subscribers */
    int32_t topic_count;
    int32_t partition_count;
    int32_t *owner; /* for each partition, the index of its member, or KRC_NOBODY */
    struct krc_arena *arena;
};

/* Fills the plan, without owners.  `assignor`, `member_count` and `arena` must be set.  Errors as
 * krc_group_assign. */
int krc_plan_make(struct krc_assign_plan *plan, const struct krc_assign_member *members,
                  const struct krc_assign_topic *topics, int32_t topic_count,
                  krc_error *error) KRC_MUST_USE;

/* Returns the plan's topic with this name, or NULL. */
struct krc_plan_topic *krc_plan_find_topic(const struct krc_assign_plan *plan,
                                           struct krc_bytes name);

/* Allocates `count` zeroed elements in the plan's arena. */
int krc_plan_take(const struct krc_assign_plan *plan, void *list, int32_t count, size_t size,
                  krc_error *error) KRC_MUST_USE;

/* The assignors, which assign_even.c and assign_sticky.c implement. */
int krc_assign_range(struct krc_assign_plan *plan, krc_error *error);
int krc_assign_round_robin(struct krc_assign_plan *plan, krc_error *error);
int krc_assign_sticky(struct krc_assign_plan *plan, krc_error *error);

#endif
