/* Produce: appends a batch to each partition. */
#ifndef KRC_PROTOCOL_PRODUCE_H
#define KRC_PROTOCOL_PRODUCE_H

#include "kafka/protocol/wire.h"

struct krc_produce_request_partition {
    int32_t index;
    struct krc_bytes records; /* nullable */
};

struct krc_produce_request_topic {
    struct krc_bytes name;
    struct krc_produce_request_partition *partitions;
    int32_t partition_count;
};

struct krc_produce_request {
    struct krc_bytes transactional_id; /* nullable */
    int16_t acks;                      /* -1: all in-sync replicas */
    int32_t timeout_ms;
    struct krc_produce_request_topic *topics;
    int32_t topic_count;
};

struct krc_produce_record_error {
    int32_t index;
    struct krc_bytes message; /* nullable */
};

struct krc_produce_partition {
    int32_t index;
    int16_t error_code;
    int64_t base_offset;
    int64_t log_append_time_ms; /* -1: the records keep their timestamps */
    int64_t log_start_offset;
    struct krc_produce_record_error *record_errors; /* v8+ */
    int32_t record_error_count;
    struct krc_bytes error_message; /* v8+, nullable */
};

struct krc_produce_topic {
    struct krc_bytes name;
    struct krc_produce_partition *partitions;
    int32_t partition_count;
};

struct krc_produce_response {
    struct krc_produce_topic *topics;
    int32_t topic_count;
    int32_t throttle_time_ms;
};

void krc_produce_request(struct krc_wire *w, void *request);
void krc_produce_response(struct krc_wire *w, void *response);

#endif
