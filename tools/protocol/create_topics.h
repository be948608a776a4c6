/* CreateTopics: creates topics, or checks whether that would succeed. */
#ifndef KRC_PROTOCOL_CREATE_TOPICS_H
#define KRC_PROTOCOL_CREATE_TOPICS_H

#include "kafka/protocol/wire.h"

struct krc_replica_assignment {
    int32_t partition;
    int32_t *brokers;
    int32_t broker_count;
};

struct krc_topic_config {
    struct krc_bytes name;
    struct krc_bytes value; /* nullable */
};

struct krc_new_topic {
    struct krc_bytes name;
    int32_t partition_count;
    int16_t replication_factor; /* -1: the cluster's default */
    struct krc_replica_assignment *assignments;
    int32_t assignment_count;
    struct krc_topic_config *configs;
    int32_t config_count;
};

struct krc_create_topics_request {
    struct krc_new_topic *topics;
    int32_t topic_count;
    int32_t timeout_ms;
    bool validate_only;
};

struct krc_created_config {
    struct krc_bytes name;
    struct krc_bytes value; /* nullable */
};

struct krc_created_topic {
    struct krc_bytes name;
    struct krc_uuid id; /* v7+ */
    int16_t error_code;
    struct krc_bytes error_message;     /* nullable */
    int32_t partition_count;            /* v5+ */
    int16_t replication_factor;         /* v5+ */
    struct krc_created_config *configs; /* v5+, nullable */
    int32_t config_count;
};

struct krc_create_topics_response {
    int32_t throttle_time_ms;
    struct krc_created_topic *topics;
    int32_t topic_count;
};

void krc_create_topics_request(struct krc_wire *w, void *request);
void krc_create_topics_response(struct krc_wire *w, void *response);

#endif
