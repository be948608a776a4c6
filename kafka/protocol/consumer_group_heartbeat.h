/* ConsumerGroupHeartbeat: joins, leaves and keeps a member in a consumer group (KIP-848). */
#ifndef KRC_KAFKA_PROTOCOL_CONSUMER_GROUP_HEARTBEAT_H
#define KRC_KAFKA_PROTOCOL_CONSUMER_GROUP_HEARTBEAT_H

#include "kafka/protocol/wire.h"

/* Values of `member_epoch`. */
enum {
    KRC_MEMBER_JOINS = 0,
    KRC_MEMBER_LEAVES = -1,
    KRC_MEMBER_LEAVES_FOR_NOW = -2, /* a static member that will come back */
};

struct krc_consumer_group_heartbeat_topic {
    struct krc_uuid id;
    int32_t *partitions;
    int32_t partition_count;
};

/* A nullable field is null if it has not changed since the last heartbeat. */
struct krc_consumer_group_heartbeat_request {
    struct krc_bytes group;
    struct krc_bytes member_id;   /* chosen by the member; v0: "" lets the broker choose */
    int32_t member_epoch;         /* the member's epoch, or a special value to join or leave */
    struct krc_bytes instance_id; /* nullable */
    struct krc_bytes rack_id;     /* nullable */
    int32_t rebalance_timeout_ms; /* -1: unchanged */
    struct krc_bytes *subscribed_topic_names;
    int32_t subscribed_topic_name_count;     /* -1 for a null array */
    struct krc_bytes subscribed_topic_regex; /* v1+, nullable; "" removes the expression */
    struct krc_bytes server_assignor;        /* nullable */
    struct krc_consumer_group_heartbeat_topic *topics; /* the partitions that the member owns */
    int32_t topic_count;                               /* -1 for a null array */
};

struct krc_consumer_group_heartbeat_response {
    int32_t throttle_time_ms;
    int16_t error_code;
    struct krc_bytes error_message; /* nullable */
    struct krc_bytes member_id;     /* nullable */
    int32_t member_epoch;
    int32_t heartbeat_interval_ms;
    struct krc_consumer_group_heartbeat_topic *assignment; /* the partitions to read now */
    int32_t assignment_count; /* -1 (null) if the assignment is unchanged */
};

void krc_consumer_group_heartbeat_request(struct krc_wire *w, void *request);
void krc_consumer_group_heartbeat_response(struct krc_wire *w, void *response);

#endif
