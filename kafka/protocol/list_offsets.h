/* ListOffsets: offsets by timestamp, and the start and end of partitions. */
#ifndef KRC_KAFKA_PROTOCOL_LIST_OFFSETS_H
#define KRC_KAFKA_PROTOCOL_LIST_OFFSETS_H

#include "kafka/protocol/wire.h"

enum {
    KRC_TIMESTAMP_LATEST = -1,
    KRC_TIMESTAMP_EARLIEST = -2,
    KRC_TIMESTAMP_MAX = -3,            /* v7+ */
    KRC_TIMESTAMP_EARLIEST_LOCAL = -4, /* v8+ */
    KRC_TIMESTAMP_LATEST_TIERED = -5,  /* v9+ */
};

struct krc_list_offsets_request_partition {
    int32_t index;
    int32_t current_leader_epoch; /* v4+; -1: unknown */
    int64_t timestamp;
};

struct krc_list_offsets_request_topic {
    struct krc_bytes name;
    struct krc_list_offsets_request_partition *partitions;
    int32_t partition_count;
};

struct krc_list_offsets_request {
    /* The replica id has no field, because a consumer always sends -1. */
    int8_t isolation_level; /* v2+ */
    struct krc_list_offsets_request_topic *topics;
    int32_t topic_count;
    int32_t timeout_ms; /* v10+ */
};

struct krc_list_offsets_partition {
    int32_t index;
    int16_t error_code;
    int64_t timestamp;    /* -1 if the offset has no timestamp */
    int64_t offset;       /* -1 if no offset was found */
    int32_t leader_epoch; /* v4+, else -1 */
};

struct krc_list_offsets_topic {
    struct krc_bytes name;
    struct krc_list_offsets_partition *partitions;
    int32_t partition_count;
};

struct krc_list_offsets_response {
    int32_t throttle_time_ms; /* v2+ */
    struct krc_list_offsets_topic *topics;
    int32_t topic_count;
};

void krc_list_offsets_request(struct krc_wire *w, void *request);
void krc_list_offsets_response(struct krc_wire *w, void *response);

#endif
