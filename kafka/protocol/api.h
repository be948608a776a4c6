/*
 * The requests that krc sends, their versions, and how frames are written and read.
 *
 * The highest version that both sides support is used.  The lowest versions are those of Kafka
 * 0.11, the first with transactions.  The APIs from Produce on serve only a restore, which needs
 * Kafka 2.4; their newest versions belong to a different transaction protocol (KIP-890).
 *
 *   request frame   size int32, api key int16, api version int16, correlation id int32,
 *                   client id nullable string (int16 length in all header versions),
 *                   tagged fields (flexible versions), body
 *   response frame  size int32, correlation id int32, tagged fields (flexible versions; never of
 *                   ApiVersions), body
 */
#ifndef KRC_KAFKA_PROTOCOL_API_H
#define KRC_KAFKA_PROTOCOL_API_H

#include "kafka/protocol/api_versions.h"
#include "kafka/protocol/consumer_group_describe.h"
#include "kafka/protocol/consumer_group_heartbeat.h"
#include "kafka/protocol/describe_configs.h"
#include "kafka/protocol/describe_groups.h"
#include "kafka/protocol/describe_topic_partitions.h"
#include "kafka/protocol/describe_transactions.h"
#include "kafka/protocol/errors.h"
#include "kafka/protocol/fetch.h"
#include "kafka/protocol/find_coordinator.h"
#include "kafka/protocol/heartbeat.h"
#include "kafka/protocol/join_group.h"
#include "kafka/protocol/leave_group.h"
#include "kafka/protocol/list_offsets.h"
#include "kafka/protocol/list_transactions.h"
#include "kafka/protocol/metadata.h"
#include "kafka/protocol/offset_commit.h"
#include "kafka/protocol/offset_fetch.h"
#include "kafka/protocol/offset_for_leader_epoch.h"
#include "kafka/protocol/sasl_authenticate.h"
#include "kafka/protocol/sasl_handshake.h"
#include "kafka/protocol/sync_group.h"

/* X(NAME, file's name, "Name", key, lowest, highest, first flexible version).
 * Only the tools send the APIs in the rows of TOOL.  The core negotiates their versions, and
 * protocol/apis.h defines them. */
#define KRC_APIS_BY_SENDER(X, TOOL)                                                              \
    X(FETCH, fetch, "Fetch", 1, 4, 18, 12)                                                       \
    X(LIST_OFFSETS, list_offsets, "ListOffsets", 2, 1, 11, 6)                                    \
    X(METADATA, metadata, "Metadata", 3, 4, 13, 9)                                               \
    X(OFFSET_COMMIT, offset_commit, "OffsetCommit", 8, 3, 10, 8)                                 \
    X(OFFSET_FETCH, offset_fetch, "OffsetFetch", 9, 1, 10, 6)                                    \
    X(FIND_COORDINATOR, find_coordinator, "FindCoordinator", 10, 0, 6, 3)                        \
    X(JOIN_GROUP, join_group, "JoinGroup", 11, 2, 9, 6)                                          \
    X(HEARTBEAT, heartbeat, "Heartbeat", 12, 1, 4, 4)                                            \
    X(LEAVE_GROUP, leave_group, "LeaveGroup", 13, 1, 5, 4)                                       \
    X(SYNC_GROUP, sync_group, "SyncGroup", 14, 1, 5, 4)                                          \
    X(DESCRIBE_GROUPS, describe_groups, "DescribeGroups", 15, 1, 6, 5)                           \
    TOOL(LIST_GROUPS, list_groups, "ListGroups", 16, 1, 5, 3)                                    \
    X(SASL_HANDSHAKE, sasl_handshake, "SaslHandshake", 17, 0, 1, 2)                              \
    X(API_VERSIONS, api_versions, "ApiVersions", 18, 0, 4, 3)                                    \
    X(OFFSET_FOR_LEADER_EPOCH, offset_for_leader_epoch, "OffsetForLeaderEpoch", 23, 3, 4, 4)     \
    TOOL(WRITE_TXN_MARKERS, write_txn_markers, "WriteTxnMarkers", 27, 1, 2, 1)                   \
    TOOL(DESCRIBE_ACLS, describe_acls, "DescribeAcls", 29, 1, 3, 2)                              \
    X(DESCRIBE_CONFIGS, describe_configs, "DescribeConfigs", 32, 0, 4, 4)                        \
    X(SASL_AUTHENTICATE, sasl_authenticate, "SaslAuthenticate", 36, 0, 2, 2)                     \
    TOOL(DELETE_GROUPS, delete_groups, "DeleteGroups", 42, 0, 2, 2)                              \
    TOOL(OFFSET_DELETE, offset_delete, "OffsetDelete", 47, 0, 0, 1)                              \
    TOOL(DESCRIBE_PRODUCERS, describe_producers, "DescribeProducers", 61, 0, 0, 0)               \
    X(DESCRIBE_TRANSACTIONS, describe_transactions, "DescribeTransactions", 65, 0, 0, 0)         \
    X(LIST_TRANSACTIONS, list_transactions, "ListTransactions", 66, 0, 2, 0)                     \
    X(CONSUMER_GROUP_HEARTBEAT, consumer_group_heartbeat, "ConsumerGroupHeartbeat", 68, 0, 1, 0) \
    X(CONSUMER_GROUP_DESCRIBE, consumer_group_describe, "ConsumerGroupDescribe", 69, 0, 1, 0)    \
    X(DESCRIBE_TOPIC_PARTITIONS, describe_topic_partitions, "DescribeTopicPartitions", 75, 0, 0, \
      0)                                                                                         \
    TOOL(SHARE_GROUP_DESCRIBE, share_group_describe, "ShareGroupDescribe", 77, 1, 1, 0)          \
    TOOL(STREAMS_GROUP_DESCRIBE, streams_group_describe, "StreamsGroupDescribe", 89, 0, 0, 0)    \
    TOOL(PRODUCE, produce, "Produce", 0, 7, 9, 9)                                                \
    TOOL(CREATE_TOPICS, create_topics, "CreateTopics", 19, 4, 7, 5)                              \
    TOOL(INIT_PRODUCER_ID, init_producer_id, "InitProducerId", 22, 1, 4, 2)                      \
    TOOL(ADD_PARTITIONS_TO_TXN, add_partitions_to_txn, "AddPartitionsToTxn", 24, 1, 3, 3)        \
    TOOL(END_TXN, end_txn, "EndTxn", 26, 1, 3, 3)                                                \
    TOOL(CREATE_PARTITIONS, create_partitions, "CreatePartitions", 37, 1, 3, 2)                  \
    TOOL(INCREMENTAL_ALTER_CONFIGS, incremental_alter_configs, "IncrementalAlterConfigs", 44, 0, \
         1, 1)
#define KRC_APIS(X) KRC_APIS_BY_SENDER(X, X)

enum krc_api_name {
#define KRC_API_ENUM(NAME, name, text, key, lowest, highest, flexible) KRC_API_##NAME,
    KRC_APIS(KRC_API_ENUM)
#undef KRC_API_ENUM
        KRC_API_COUNT
};

struct krc_api {
    enum krc_api_name id;
    const char *name; /* such as "Fetch" */
    int16_t key, lowest, highest, first_flexible;
    krc_wire_fn *request, *response;
    size_t request_size, response_size; /* the sizes of the API's request and response structs */
};

/* clang-format off */
#define KRC_API_FIELDS(NAME, api, text, key, lowest, highest, flexible)                          \
    {KRC_API_##NAME, text, key, lowest, highest, flexible, krc_##api##_request,                  \
     krc_##api##_response, sizeof(struct krc_##api##_request), sizeof(struct krc_##api##_response)}
/* clang-format on */

/* Defines krc_fetch_api, and so on.  There is no table of them, so that a program links only the
 * APIs that it sends.  Each file has its own copy: compare them by `id`. */
enum { KRC_RESPONSE_MAX = 256 };
#define KRC_API_DEFINE(NAME, api, ...)                                                    \
    static const struct krc_api krc_##api##_api = KRC_API_FIELDS(NAME, api, __VA_ARGS__); \
    _Static_assert(sizeof(struct krc_##api##_response) <= KRC_RESPONSE_MAX, #api);
#define KRC_API_OMIT(...)
KRC_APIS_BY_SENDER(KRC_API_DEFINE, KRC_API_OMIT)

/* Returns the highest version that both sides support; -1: none. */
int16_t krc_api_version(const struct krc_api *api, int16_t broker_lowest, int16_t broker_highest);

/* Fills `ranges` with the versions that a broker supports; lowest -1: it does not support the
 * API. */
void krc_api_ranges(struct krc_api_range ranges[KRC_API_COUNT],
                    const struct krc_api_versions_response *response);

/* Appends a frame to `out`; after an error, `out` is unchanged.  Version -1: KRC_E_UNSUPPORTED. */
int krc_request_write(struct krc_buffer *out, const struct krc_api *api, int16_t version,
                      int32_t correlation_id, const char *client_id, const void *request,
                      krc_error *error) KRC_MUST_USE;

/* Reads the correlation id of a response frame, given without its size prefix.  Returns false if
 * the frame is too short. */
bool krc_response_correlation(const uint8_t *frame, size_t len, int32_t *correlation_id);

/* What the responses of all APIs have in common. */
struct krc_response_status {
    int32_t throttle_ms; /* how long the client has to wait before its next request */
    int16_t error_code;  /* the first error anywhere in the response; 0: none */
};

/* Reads a response frame, given without its size prefix, into the API's response struct.  Strings
 * and bytes are views into `frame`; arrays are in `arena`.  KRC_E_CORRUPT: the frame does not have
 * the format of this version, has bytes left over, or would need many times its size in memory.
 * `status` may be NULL. */
int krc_response_read(const uint8_t *frame, size_t len, const struct krc_api *api, int16_t version,
                      void *response, struct krc_arena *arena, struct krc_response_status *status,
                      krc_error *error) KRC_MUST_USE;

#endif
