/*
 * What members of a classic group of protocol type "consumer" send each other through the
 * coordinator, which does not read it: subscriptions, and the assignments that the leader makes.
 *
 * Source of the format: Kafka's ConsumerProtocolSubscription and ConsumerProtocolAssignment, and
 * the user data of its assignors.  Both begin with a version.  Later versions only add fields, so a
 * version that krc does not know is read as the newest that it knows.
 */
#ifndef KRC_KAFKA_GROUPS_SUBSCRIPTION_H
#define KRC_KAFKA_GROUPS_SUBSCRIPTION_H

#include "kafka/protocol/wire.h"

enum { KRC_SUBSCRIPTION_NEWEST = 3, KRC_NO_GENERATION = -1 };

struct krc_topic_partitions {
    struct krc_bytes topic;
    int32_t *partitions;
    int32_t partition_count;
};

struct krc_subscription {
    struct krc_bytes *topics;
    int32_t topic_count;
    struct krc_bytes user_data;         /* defined by the assignor; nullable */
    struct krc_topic_partitions *owned; /* v1+ */
    int32_t owned_count;
    int32_t generation;    /* v2+; the generation of `owned`, or KRC_NO_GENERATION */
    struct krc_bytes rack; /* v3+, nullable */
};

struct krc_assignment {
    struct krc_topic_partitions *topics;
    int32_t topic_count;
    struct krc_bytes user_data; /* nullable */
};

/* The partitions that a member reports as owned, and their generation. */
struct krc_claims {
    struct krc_topic_partitions *topics;
    int32_t topic_count;
    int32_t generation; /* may be KRC_NO_GENERATION */
};

/* Decode a subscription or an assignment.  Names and user data are views into `bytes`; arrays are
 * in the arena.  KRC_E_CORRUPT, KRC_E_NOMEM. */
int krc_subscription_read(struct krc_bytes bytes, struct krc_subscription *subscription,
                          struct krc_arena *arena, krc_error *error) KRC_MUST_USE;
int krc_assignment_read(struct krc_bytes bytes, struct krc_assignment *assignment,
                        struct krc_arena *arena, krc_error *error) KRC_MUST_USE;

/* Append to `out`; after an error it is unchanged.  Kafka sends the topics and partitions of a
 * subscription sorted, so they are sorted in place.  KRC_E_INVALID: a name is too long.
 * KRC_E_NOMEM. */
int krc_subscription_write(struct krc_buffer *out, int16_t version,
                           struct krc_subscription *subscription, krc_error *error) KRC_MUST_USE;
int krc_assignment_write(struct krc_buffer *out, int16_t version, struct krc_assignment *assignment,
                         krc_error *error) KRC_MUST_USE;

/* Read and write the user data of "sticky".  Invalid data yields no claims, and is not an error.
 * May return KRC_E_NOMEM. */
int krc_sticky_data_read(struct krc_bytes bytes, struct krc_claims *claims, struct krc_arena *arena,
                         krc_error *error) KRC_MUST_USE;
int krc_sticky_data_write(struct krc_buffer *out, struct krc_claims *claims,
                          krc_error *error) KRC_MUST_USE;

/* Read and write the user data of "cooperative-sticky", which is a generation, or
 * KRC_NO_GENERATION. */
int32_t krc_cooperative_data_read(struct krc_bytes bytes);
int krc_cooperative_data_write(struct krc_buffer *out, int32_t generation,
                               krc_error *error) KRC_MUST_USE;

#endif
