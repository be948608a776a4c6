/*
 * Maps the error code of a partition in a response to an action.  The actions are the same as in
 * Kafka's Java consumer; offsets/reset_policy.c handles RESET.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_ERROR_ACTION_H
#define KRC_KAFKA_CLUSTER_METADATA_ERROR_ACTION_H

#include <stdint.h>

enum krc_error_action {
    KRC_DO_TAKE,    /* no error */
    KRC_DO_RETRY,   /* retry after backoff */
    KRC_DO_REFRESH, /* retry with newer metadata */
    KRC_DO_REOPEN,  /* like REFRESH, but in a new fetch session */
    KRC_DO_RESET,   /* the offset is out of range */
    KRC_DO_NONE,    /* there is no such offset */
    KRC_DO_STOP,    /* a final error */
};

/* V(error code, action for Fetch, for ListOffsets, for OffsetForLeaderEpoch).  The last row is
 * for all other codes. */
#define KRC_ERROR_ACTIONS(V)                                 \
    V(NONE, TAKE, TAKE, TAKE)                                \
    V(OFFSET_OUT_OF_RANGE, RESET, REFRESH, REFRESH)          \
    V(NOT_LEADER_OR_FOLLOWER, REFRESH, REFRESH, REFRESH)     \
    V(LEADER_NOT_AVAILABLE, REFRESH, REFRESH, REFRESH)       \
    V(REPLICA_NOT_AVAILABLE, REFRESH, REFRESH, REFRESH)      \
    V(KAFKA_STORAGE_ERROR, REFRESH, REFRESH, REFRESH)        \
    V(FENCED_LEADER_EPOCH, REFRESH, REFRESH, REFRESH)        \
    V(OFFSET_NOT_AVAILABLE, REFRESH, REFRESH, REFRESH)       \
    V(UNKNOWN_TOPIC_OR_PARTITION, REFRESH, REFRESH, REFRESH) \
    V(UNKNOWN_TOPIC_ID, REFRESH, REFRESH, REFRESH)           \
    V(INCONSISTENT_TOPIC_ID, REOPEN, REFRESH, REFRESH)       \
    V(UNKNOWN_LEADER_EPOCH, RETRY, REFRESH, REFRESH)         \
    V(UNKNOWN_SERVER_ERROR, RETRY, REFRESH, REFRESH)         \
    V(UNSUPPORTED_FOR_MESSAGE_FORMAT, STOP, NONE, REFRESH)   \
    V(TOPIC_AUTHORIZATION_FAILED, STOP, STOP, STOP)          \
    V(CORRUPT_MESSAGE, STOP, REFRESH, REFRESH)               \
    V(UNSUPPORTED_COMPRESSION_TYPE, STOP, REFRESH, REFRESH)  \
    V(OTHERS, STOP, REFRESH, REFRESH)

enum krc_error_action krc_fetch_error_action(int16_t error_code);
enum krc_error_action krc_list_offsets_error_action(int16_t error_code);
enum krc_error_action krc_epoch_error_action(int16_t error_code);

#endif
