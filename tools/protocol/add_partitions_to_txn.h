/* AddPartitionsToTxn: tells the coordinator where a transaction will write. */
#ifndef KRC_PROTOCOL_ADD_PARTITIONS_TO_TXN_H
#define KRC_PROTOCOL_ADD_PARTITIONS_TO_TXN_H

#include "kafka/protocol/wire.h"

struct krc_add_partitions_request_topic {
    struct krc_bytes name;
    int32_t *partitions;
    int32_t partition_count;
};

struct krc_add_partitions_to_txn_request {
    struct krc_bytes transactional_id;
    int64_t producer_id;
    int16_t producer_epoch;
    struct krc_add_partitions_request_topic *topics;
    int32_t topic_count;
};

struct krc_add_partitions_partition {
    int32_t index;
    int16_t error_code;
};

struct krc_add_partitions_topic {
    struct krc_bytes name;
    struct krc_add_partitions_partition *partitions;
    int32_t partition_count;
};

struct krc_add_partitions_to_txn_response {
    int32_t throttle_time_ms;
    struct krc_add_partitions_topic *topics;
    int32_t topic_count;
};

void krc_add_partitions_to_txn_request(struct krc_wire *w, void *request);
void krc_add_partitions_to_txn_response(struct krc_wire *w, void *response);

#endif
