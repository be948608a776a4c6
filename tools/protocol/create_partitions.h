/* CreatePartitions: adds partitions to topics, or checks whether that would succeed. */
#ifndef KRC_PROTOCOL_CREATE_PARTITIONS_H
#define KRC_PROTOCOL_CREATE_PARTITIONS_H

#include "kafka/protocol/wire.h"

struct krc_new_partition {
    int32_t *brokers;
    int32_t broker_count;
};

struct krc_growing_topic {
    struct krc_bytes name;
    int32_t partition_count; /* including the existing partitions */
    struct krc_new_partition *assignments;
    int32_t assignment_count; /* -1: the controller chooses the brokers */
};

struct krc_create_partitions_request {
    struct krc_growing_topic *topics;
    int32_t topic_count;
    int32_t timeout_ms;
    bool validate_only;
};

struct krc_grown_topic {
    struct krc_bytes name;
    int16_t error_code;
    struct krc_bytes error_message; /* nullable */
};

struct krc_create_partitions_response {
    int32_t throttle_time_ms;
    struct krc_grown_topic *results;
    int32_t result_count;
};

void krc_create_partitions_request(struct krc_wire *w, void *request);
void krc_create_partitions_response(struct krc_wire *w, void *response);

#endif
