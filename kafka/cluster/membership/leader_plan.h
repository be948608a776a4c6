/*
 * The assignment that we make as the leader of a classic group, for the members in JoinGroup's
 * response.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_LEADER_PLAN_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_LEADER_PLAN_H

#include "kafka/cluster/metadata/topics.h"
#include "kafka/groups/assign.h"

struct krc_leader_plan {
    struct krc_arena arena;
    struct krc_assign_member *members;
    int32_t member_count;
    struct krc_assign_topic
        *topics; /* all subscribed topics, sorted, with the partition counts that were used */
    int32_t topic_count;
    /* The partition counts are set.  A repeated SyncGroup keeps them, because the group may already
     * have the first plan. */
    bool has_counts;
    int64_t held_to_ms; /* the earliest time at which SyncGroup is sent */
};

/* Creates a plan from a JoinGroup response, and requests metadata for its topics.  KRC_E_CORRUPT: a
 * member sent an invalid subscription. */
int krc_leader_plan_new(struct krc_leader_plan **leader_plan, struct krc_metadata *metadata,
                        const struct krc_join_group_response *answer,
                        krc_error *error) KRC_MUST_USE;
void krc_leader_plan_free(struct krc_leader_plan *leader_plan);

/* Returns whether metadata has answered for all topics. */
bool krc_leader_plan_is_known(const struct krc_leader_plan *leader_plan,
                              const struct krc_metadata *metadata);

/* Returns whether a partition count has changed since the plan was made. */
bool krc_leader_plan_is_old(const struct krc_leader_plan *leader_plan,
                            const struct krc_metadata *metadata);

/* Makes the plan.  Appends each member's assignment to `bytes`, and points the entries of `list` at
 * these assignments.  `list` must have room for all members. */
int krc_leader_plan_make(struct krc_leader_plan *leader_plan, const struct krc_metadata *metadata,
                         const struct krc_assignor *assignor, struct krc_buffer *bytes,
                         struct krc_sync_group_assignment *list, krc_error *error) KRC_MUST_USE;

#endif
