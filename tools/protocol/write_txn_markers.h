/* WriteTxnMarkers: ends transactions in partitions, bypassing their coordinator (KIP-664). */
#ifndef KRC_PROTOCOL_WRITE_TXN_MARKERS_H
#define KRC_PROTOCOL_WRITE_TXN_MARKERS_H

#include "kafka/protocol/wire.h"

struct krc_txn_marker_request_topic {
    struct krc_bytes name;
    int32_t *partitions;
    int32_t partition_count;
};

struct krc_txn_marker {
    int64_t producer_id;
    int16_t producer_epoch;
    bool commits; /* true for a commit marker, false for an abort marker */
    struct krc_txn_marker_request_topic *topics;
    int32_t topic_count;
    int32_t coordinator_epoch;
    int8_t transaction_version; /* v2+; 0: before KIP-890 */
};

struct krc_write_txn_markers_request {
    struct krc_txn_marker *markers;
    int32_t marker_count;
};

struct krc_txn_marker_partition {
    int32_t index;
    int16_t error_code;
};

struct krc_txn_marker_topic {
    struct krc_bytes name;
    struct krc_txn_marker_partition *partitions;
    int32_t partition_count;
};

struct krc_txn_marker_result {
    int64_t producer_id;
    struct krc_txn_marker_topic *topics;
    int32_t topic_count;
};

struct krc_write_txn_markers_response {
    struct krc_txn_marker_result *markers;
    int32_t marker_count;
};

void krc_write_txn_markers_request(struct krc_wire *w, void *request);
void krc_write_txn_markers_response(struct krc_wire *w, void *response);

#endif
