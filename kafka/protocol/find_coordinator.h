/* FindCoordinator: which broker coordinates a group or a transactional id. */
#ifndef KRC_KAFKA_PROTOCOL_FIND_COORDINATOR_H
#define KRC_KAFKA_PROTOCOL_FIND_COORDINATOR_H

#include "kafka/protocol/wire.h"

/* krc requests one key at a time. */
struct krc_find_coordinator_request {
    struct krc_bytes key;
    int8_t key_type; /* v1+; 0: group, 1: transaction */
};

/* From v4 on the response has an array; only its first element is used. */
struct krc_find_coordinator_response {
    int32_t throttle_time_ms; /* v1+ */
    struct krc_bytes key;     /* v4+ */
    int16_t error_code;
    struct krc_bytes error_message; /* v1+, nullable */
    int32_t node_id;
    struct krc_bytes host;
    int32_t port;
};

void krc_find_coordinator_request(struct krc_wire *w, void *request);
void krc_find_coordinator_response(struct krc_wire *w, void *response);

#endif
