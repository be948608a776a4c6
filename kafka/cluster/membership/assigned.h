/*
 * The state of a group member, with its assignment and the partitions that it owns.  Both group
 * protocols build on this.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_ASSIGNED_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_ASSIGNED_H

#include "kafka/cluster/membership/lease.h"
#include "kafka/cluster/membership/leave.h"
#include "kafka/cluster/metadata/discovery.h"
#include "kafka/cluster/metadata/topics.h"
#include "kafka/groups/assign.h"
#include "kafka/groups/membership.h"

/* The properties of the same names (docs/reference/properties.md).  An unset text is "". */
struct krc_member_settings {
    const char *group, *instance_id, *rack, *server_assignor;
    bool is_classic;
    /* Used only in the classic protocol.  Under KIP-848, the brokers exclude internal topics. */
    bool exclude_internal_topics;
    /* The assignors for the classic protocol, in order of preference. */
    const struct krc_assignor *assignors[KRC_ASSIGNORS_MAX];
    int assignor_count;
    int64_t session_timeout_ms;
    /* Used only in the classic protocol.  Under KIP-848, the coordinator sets the interval. */
    int64_t heartbeat_interval_ms;
    int64_t max_poll_interval_ms; /* also the rebalance timeout */
    /* Returns whether to subscribe to a topic that a pattern matches; NULL: always. */
    bool (*accepts)(void *arg, const char *topic, bool is_internal);
    void *accepts_arg;
};

enum krc_owned_phase {
    KRC_PARTITION_ASSIGNED, /* the reader has yet to call krc_member_confirm */
    KRC_PARTITION_OWNED,
    KRC_PARTITION_REVOKING, /* the reader must commit the partition, and then release it */
    KRC_PARTITION_LOST,     /* the reader must release the partition without committing */
};

struct krc_owned_partition {
    struct krc_topic *topic;
    int32_t partition;
    enum krc_owned_phase phase;
    bool is_assigned; /* included in the newest assignment */
    bool is_released; /* the next krc_member_sweep removes the partition */
    uint64_t number;  /* unique for each time that a partition is assigned */
};

/* A partition in an assignment. */
struct krc_assigned {
    char *name;              /* the topic's name in the classic protocol, otherwise NULL */
    struct krc_uuid id;      /* the topic's id under KIP-848 */
    struct krc_topic *topic; /* NULL: not in our metadata yet */
    int32_t partition;
};

/* The state of the check for partitions that the group has assigned to nobody (unassigned.h). */
struct krc_unassigned {
    bool is_possible, is_found;
    uint64_t generation; /* the metadata generation in which `partitions` was counted */
    int64_t partitions;  /* the number of partitions in the subscribed topics */
    struct krc_bytes group;
    struct krc_describe_groups_request body;
    struct krc_request request;
};

/* The state of the question whether a member without partitions will get any (target.h). */
struct krc_target_check {
    int32_t empty_in_epoch; /* the group's epoch when our target assignment was last seen empty */
    int64_t heartbeat_ms;   /* the time of the heartbeat after which we last asked */
    int64_t empty_since_ms; /* the time of the heartbeat that has brought no partitions, or 0 */
    struct krc_bytes group;
    struct krc_consumer_group_describe_request body;
    struct krc_request request;
};

/* The cluster calls its member through this table, so that the membership code is linked only into
 * programs that join a group. */
struct krc_membership;
struct krc_member_ops {
    /* Does the work that is due, and returns when to call it again. */
    int64_t (*tick)(struct krc_membership *member);
    /* Reports what the member is waiting for. */
    void (*look)(struct krc_membership *member, struct krc_stall_scan *look);
    void (*close)(struct krc_membership **member);
};

struct krc_membership {
    const struct krc_member_ops *ops;
    struct krc_link *link;
    struct krc_metadata *metadata;
    struct krc_requests *requests;
    struct krc_member_settings settings;
    struct krc_coordinator *coordinator;
    enum krc_member_state state;
    const char **topics; /* subscriptions, sorted; the metadata owns the names */
    size_t topic_count;
    struct krc_discovery *patterns; /* new topics that match are added to `topics` */
    size_t pattern_count;
    bool has_new_topics; /* the coordinator has not been told of some topics yet */
    char *member_id;
    int32_t epoch; /* member epoch, or generation (classic) */

    struct krc_owned_partition *owned; /* sorted by topic and partition */
    size_t owned_count;
    uint64_t given;        /* the total number of partitions ever assigned to the member */
    uint64_t changes;      /* counts changes that the reader must notice */
    uint64_t losses;       /* counts times when all partitions were lost */
    uint64_t resignations; /* counts times when all partitions were lost or revoked */
    /* A rebalance has ended; the reader clears the flag when it reports this. */
    bool has_new_assignment;
    struct krc_assigned *assigned; /* the newest assignment */
    size_t assigned_count, unresolved;
    uint64_t resolved_at; /* the metadata generation when `assigned` was last resolved */

    struct krc_request request; /* the request in flight */
    /* The event to raise when the request is done, or KRC_MEMBER_EVENT_COUNT for no event. */
    enum krc_member_event event;
    struct krc_arena arena; /* the arrays of the request */
    union {
        struct krc_consumer_group_heartbeat_request consumer;
        struct krc_join_group_request join;
        struct krc_sync_group_request sync;
        struct krc_heartbeat_request heartbeat;
    } body;
    struct krc_leave_group leaving; /* the request to leave the group */
    char *leaving_id;               /* the member id that `leaving` sends */

    int64_t next_heartbeat_ms; /* when to send the next heartbeat or retry */
    int64_t interval_ms;       /* the time between heartbeats */
    struct krc_backoff backoff;
    struct krc_lease lease;
    int64_t ticked_ms;  /* the last tick; any unhandled response arrived later */
    int64_t polled_ms;  /* when the application last polled */
    bool reports_all;   /* KIP-848: the next heartbeat includes all fields */
    bool reports_owned; /* the next heartbeat includes the owned partitions */
    bool noted_waiting; /* krc has reported that the old static member is still in the group */
    bool noted_late;    /* krc has reported that the application polled too late */

    /* For the classic protocol only: */
    const struct krc_assignor *assignor; /* chosen by the group; NULL: none yet */
    struct krc_leader_plan *leader_plan; /* the assignment that we make as leader, or NULL */
    /* We have returned as the static leader, and must not change the group's assignment. */
    bool skips_assignment;
    struct krc_buffer bytes; /* the subscriptions or assignments in the request */
    struct krc_unassigned unassigned;
    struct krc_target_check target;

    int16_t last_error; /* the error code of the last response */
    struct krc_stall stall;
    /* When to report that the member has no partitions; 0: not planned; INT64_MAX: reported. */
    int64_t idle_note_ms;
    int16_t error_code; /* in the state REFUSED, the coordinator's error code */
    char why[300];      /* in the state REFUSED, the coordinator's error message */
};

/* Returns the index of a partition in `owned`, or where to insert it. */
size_t krc_member_place_of(const struct krc_membership *member, const struct krc_topic *topic,
                           int32_t partition);
struct krc_owned_partition *krc_member_find(const struct krc_membership *member,
                                            const struct krc_topic *topic, int32_t partition);
/* Returns whether the member may commit offsets for the partition. */
bool krc_member_owns(const struct krc_membership *member, const struct krc_topic *topic,
                     int32_t partition);

/* Adds an ASSIGNED partition.  If memory runs out, this is retried after the next metadata
 * update. */
void krc_member_add(struct krc_membership *member, struct krc_assigned *a);
void krc_member_remove_released(struct krc_membership *member);

void krc_member_send(struct krc_membership *member, const struct krc_api *api, const void *body,
                     int64_t wait_ms, krc_response_handler *take);

/* Sets the member id to a copy of the argument.  Returns false if out of memory. */
bool krc_member_set_id(struct krc_membership *member, struct krc_bytes member_id);

/* Clears the member id, so that the next join gets a new one. */
void krc_member_forget_id(struct krc_membership *member);

/* Adds a partition to the newest assignment.  False: out of memory. */
bool krc_member_assign(struct krc_membership *member, struct krc_bytes name,
                       const struct krc_uuid *id, int32_t partition);

void krc_member_forget_assignment(struct krc_membership *member);

/* Updates `is_assigned` of the owned partitions. */
void krc_member_mark_assigned(struct krc_membership *member);

/* Returns the event for the newest assignment: REVOKED if it lacks an owned partition, else
 * ASSIGNED. */
enum krc_member_event krc_member_check_assignment(struct krc_membership *member);

/* Stores why the coordinator refused us. */
void krc_member_refused(struct krc_membership *member, int16_t code, struct krc_bytes message);

static inline struct krc_bytes krc_bytes_or_null(const char *text)
{
    return text == NULL || text[0] == '\0' ? (struct krc_bytes){NULL, 0} : krc_bytes_of(text);
}

#endif
