/*
 * Parses records of the group log, __consumer_offsets.  Results are views into the record; arrays
 * are in the arena.
 *
 * A value begins with its version.  The functions fail with KRC_E_UNSUPPORTED if the version is too
 * new, and with KRC_E_CORRUPT if the value is not valid for its version.
 */
#ifndef KRC_ADMIN_GROUPS_GROUP_RECORDS_H
#define KRC_ADMIN_GROUPS_GROUP_RECORDS_H

#include "admin/groups/groups.h"
#include "kafka/protocol/consumer_group_describe.h"
#include "protocol/streams_group_describe.h"
#include "protocol/apis.h"

/*
 * The record types, as given by the keys.  The KRC_CONSUMER_ types are those of KIP-848.  Types
 * that are not listed say nothing about offsets, members or states.
 */
enum krc_group_record {
    KRC_OFFSET_COMMIT_OLD = 0, /* the same as OFFSET_COMMIT */
    KRC_OFFSET_COMMIT = 1,
    KRC_CLASSIC_GROUP = 2,
    KRC_CONSUMER_GROUP = 3,
    KRC_CONSUMER_MEMBER = 5,
    KRC_CONSUMER_TARGET = 6,
    KRC_CONSUMER_ASSIGNMENT = 8,
    KRC_SHARE_MEMBER = 10,
    KRC_SHARE_GROUP = 11,
    KRC_STREAMS_GROUP = 17,
    KRC_STREAMS_MEMBER = 19,
    KRC_STREAMS_TARGET = 20,
    KRC_STREAMS_ASSIGNMENT = 22,
    KRC_STREAMS_TOPOLOGY = 23,
};

struct krc_group_key {
    int16_t type;
    struct krc_bytes group;
    /* The topic and the partition are set only in the key of an offset commit. */
    struct krc_bytes topic;
    int32_t partition;
    /* The member id if the record describes a member, and otherwise empty. */
    struct krc_bytes member;
};

/* Parses a key.  Returns 1 if its type is an enum krc_group_record, and 0 otherwise. */
int krc_group_key_read(struct krc_bytes bytes, struct krc_group_key *key,
                       krc_error *error) KRC_MUST_USE;

struct krc_offset_commit {
    int64_t offset;
    int32_t leader_epoch; /* -1: unknown */
    struct krc_bytes metadata;
    int64_t commit_time_ms;
    struct krc_uuid topic_id; /* all zero: unknown */
};
int krc_offset_commit_read(struct krc_bytes value, struct krc_offset_commit *commit,
                           krc_error *error) KRC_MUST_USE;

struct krc_classic_member {
    struct krc_bytes id, client_id, host;
    /* The group.instance.id.  Its `data` is NULL unless the member is static. */
    struct krc_bytes instance_id;
    struct krc_bytes assignment; /* for consumers, see kafka/groups/subscription.h */
};
struct krc_classic_group {
    struct krc_bytes protocol_type; /* "consumer", "connect", ... */
    struct krc_bytes protocol;      /* in a group of consumers, the assignor; data NULL: none */
    struct krc_classic_member *members;
    int32_t member_count;
};
int krc_classic_group_read(struct krc_bytes value, struct krc_classic_group *group,
                           struct krc_arena *arena, krc_error *error) KRC_MUST_USE;

/* The epoch of a "consumer" group, or of a target assignment. */
int krc_group_epoch_read(struct krc_bytes value, int32_t *epoch, krc_error *error) KRC_MUST_USE;

/* The epochs of a streams group. */
struct krc_group_epochs {
    int32_t epoch;
    int32_t validated_topology; /* the epoch of the topology whose topics exist; -1: none */
};
int krc_group_epochs_read(struct krc_bytes value, struct krc_group_epochs *epochs,
                          krc_error *error) KRC_MUST_USE;

struct krc_consumer_member {
    struct krc_bytes client_id, host;
    /* The group.instance.id.  Its `data` is NULL unless the member is static. */
    struct krc_bytes instance_id;
};
/* Parses a member of a "consumer" group or of a streams group. */
int krc_consumer_member_read(struct krc_bytes value, struct krc_consumer_member *member,
                             krc_error *error) KRC_MUST_USE;
int krc_share_member_read(struct krc_bytes value, struct krc_consumer_member *member,
                          krc_error *error) KRC_MUST_USE;

struct krc_consumer_assignment {
    int32_t member_epoch;
    /* The member's reconciliation state, which is 0 once it owns its target assignment. */
    int8_t state;
    /* The assigned partitions.  Their topics have ids, but no names. */
    struct krc_consumer_group_topic *topics;
    int32_t topic_count;
};
int krc_consumer_assignment_read(struct krc_bytes value, struct krc_consumer_assignment *assignment,
                                 struct krc_arena *arena, krc_error *error) KRC_MUST_USE;

struct krc_assigned_tasks {
    int32_t member_epoch;
    /* The member's reconciliation state, which is 1 once it owns its target assignment. */
    int8_t state;
    struct krc_streams_assignment active;
};
int krc_assigned_tasks_read(struct krc_bytes value, struct krc_assigned_tasks *assigned,
                            struct krc_arena *arena, krc_error *error) KRC_MUST_USE;

int krc_topology_read(struct krc_bytes value, struct krc_topology *topology,
                      struct krc_arena *arena, krc_error *error) KRC_MUST_USE;

/* The partitions of an assignment, with their topics' names as text; topics without a name are left
 * out.  NULL: out of memory. */
struct krc_owned *krc_owned_of(const struct krc_consumer_group_topic *topics, int32_t topic_count,
                               size_t *count, struct krc_arena *arena);

/*
 * Like krc_owned_of, for a classic group.  An assignment in an assignor's own format yields no
 * partitions.
 */
struct krc_owned *krc_owned_of_classic(struct krc_bytes assignment, size_t *count,
                                       struct krc_arena *arena);

/*
 * Like krc_owned_of, for the tasks of a streams group.  Topics that are subscribed by a pattern are
 * missing.
 */
struct krc_owned *krc_owned_of_tasks(const struct krc_streams_assignment *assignment,
                                     const struct krc_topology *topology, size_t *count,
                                     struct krc_arena *arena);

#endif
