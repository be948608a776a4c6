/* EndTxn: commits or aborts a transaction. */
#ifndef KRC_PROTOCOL_END_TXN_H
#define KRC_PROTOCOL_END_TXN_H

#include "kafka/protocol/wire.h"

struct krc_end_txn_request {
    struct krc_bytes transactional_id;
    int64_t producer_id;
    int16_t producer_epoch;
    bool commits;
};

struct krc_end_txn_response {
    int32_t throttle_time_ms;
    int16_t error_code;
};

void krc_end_txn_request(struct krc_wire *w, void *request);
void krc_end_txn_response(struct krc_wire *w, void *response);

#endif
