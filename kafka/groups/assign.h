/*
 * The leader of a classic group assigns the partitions with one of Kafka's assignors:
 *
 *      range               each subscriber gets a contiguous range of each topic
 *      roundrobin          partitions go to the members one by one
 *      sticky              evenly; members keep their partitions if that stays even
 *      cooperative-sticky  the same, but a partition is revoked before it is assigned again
 *
 * The results equal those of Kafka's own assignors.  Where those depend on the order of a hash
 * table, members are sorted by id.  Racks are ignored.
 */
#ifndef KRC_KAFKA_GROUPS_ASSIGN_H
#define KRC_KAFKA_GROUPS_ASSIGN_H

#include "kafka/groups/assign_plan.h"

enum { KRC_ASSIGNORS_MAX = 4 }; /* how many assignors there are */

/* Returns the assignor with this name, or NULL. */
const struct krc_assignor *krc_assignor_find(struct krc_bytes name);

/* Makes the user data of a member's subscription.  `owned`: its last assignment, with the
 * generation; KRC_NO_GENERATION: none yet.  Appends to `out`; `user_data` is a view of the appended
 * bytes, or null if the assignor has no user data.  KRC_E_NOMEM. */
int krc_assignor_user_data(const struct krc_assignor *assignor, struct krc_claims *owned,
                           struct krc_buffer *out, struct krc_bytes *user_data,
                           krc_error *error) KRC_MUST_USE;

/*
 * Makes one assignment per member, in the order of `members`.  Topics and partitions are sorted;
 * names are views of those in `topics`; arrays are in the arena.  Topics that are not in `topics`,
 * or have no partitions, are not assigned.  `topics` must not have duplicates.
 * KRC_E_NOMEM: also if the arena's limit is reached.  KRC_E_TOO_LARGE: over 2^31 - 1 partitions.
 */
int krc_group_assign(const struct krc_assignor *assignor, const struct krc_assign_member *members,
                     int32_t member_count, const struct krc_assign_topic *topics,
                     int32_t topic_count, struct krc_assignment *assignments,
                     struct krc_arena *arena, krc_error *error) KRC_MUST_USE;

#endif
