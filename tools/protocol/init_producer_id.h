/* InitProducerId: a producer id and epoch; fences earlier producers of a transactional id. */
#ifndef KRC_PROTOCOL_INIT_PRODUCER_ID_H
#define KRC_PROTOCOL_INIT_PRODUCER_ID_H

#include "kafka/protocol/wire.h"

struct krc_init_producer_id_request {
    struct krc_bytes transactional_id; /* nullable */
    int32_t transaction_timeout_ms;
    int64_t producer_id;    /* v3+, -1: none yet */
    int16_t producer_epoch; /* v3+ */
};

struct krc_init_producer_id_response {
    int32_t throttle_time_ms;
    int16_t error_code;
    int64_t producer_id;
    int16_t producer_epoch;
};

void krc_init_producer_id_request(struct krc_wire *w, void *request);
void krc_init_producer_id_response(struct krc_wire *w, void *response);

#endif
