/*
 * The records of internal topics, field by field, and KRaft's control records.
 */
#include "internal_topics/schema.h"

#define BOOL .type = KRC_FIELD_BOOL
#define INT8 .type = KRC_FIELD_INT8
#define INT16 .type = KRC_FIELD_INT16
#define UINT16 .type = KRC_FIELD_UINT16
#define INT32 .type = KRC_FIELD_INT32
#define INT64 .type = KRC_FIELD_INT64
#define FLOAT64 .type = KRC_FIELD_FLOAT64
#define UUID .type = KRC_FIELD_UUID
#define STRING .type = KRC_FIELD_STRING
#define BYTES .type = KRC_FIELD_BYTES
#define PROTOCOL_TYPE .type = KRC_FIELD_PROTOCOL_TYPE
#define CONSUMER(message) .type = KRC_FIELD_CONSUMER, .fields = (message)
#define STRUCT(list) .type = KRC_FIELD_STRUCT, .fields = (list)
#define ARRAY(of) of, .array = true
#define NULLABLE .nullable = true
#define TAG(number) .tagged = true, .tag = (number)
#define SINCE(version) .since = (version)
#define ONLY_IN(version) .since = (version), .until = (version)

#define FIELDS(list, ...) static const struct krc_field list[] = {__VA_ARGS__, {0}}

static const struct krc_field nothing[] = {{0}};

enum { NEVER = INT16_MAX };

#define KEYED(its_key, its_value, last, flexible) \
    {.key = (its_key), .value = (its_value), .newest = (last), .flexible_since = (flexible)}
#define UNKEYED(its_name, its_value, last) \
    {.name = (its_name), .value = (its_value), .newest = (last)}

#define COUNT(list) (sizeof(list) / sizeof *(list))

/* ---- __consumer_offsets: committed offsets, and classic groups ----------------------------- */

FIELDS(offset_key, {"group", STRING}, {"topic", STRING}, {"partition", INT32});
FIELDS(old_offset, {"offset", INT64}, {"metadata", STRING}, {"commitTimestamp", INT64});
FIELDS(offset, {"offset", INT64}, {"leaderEpoch", INT32, SINCE(3)}, {"metadata", STRING},
       {"commitTimestamp", INT64}, {"expireTimestamp", INT64, ONLY_IN(1)},
       {"topicId", UUID, SINCE(4), TAG(0)});

FIELDS(named_topic, {"topic", STRING}, {"partitions", ARRAY(INT32)});
FIELDS(subscription, {"topics", ARRAY(STRING)}, {"userData", BYTES, NULLABLE},
       {"ownedPartitions", ARRAY(STRUCT(named_topic)), SINCE(1)}, {"generationId", INT32, SINCE(2)},
       {"rackId", STRING, NULLABLE, SINCE(3)});
FIELDS(assignment, {"assignedPartitions", ARRAY(STRUCT(named_topic))},
       {"userData", BYTES, NULLABLE});

FIELDS(classic_group_key, {"group", STRING});
FIELDS(classic_member, {"memberId", STRING}, {"groupInstanceId", STRING, NULLABLE, SINCE(3)},
       {"clientId", STRING}, {"clientHost", STRING}, {"rebalanceTimeout", INT32, SINCE(1)},
       {"sessionTimeout", INT32}, {"subscription", CONSUMER(subscription)},
       {"assignment", CONSUMER(assignment)});
FIELDS(classic_group, {"protocolType", PROTOCOL_TYPE}, {"generation", INT32},
       {"protocol", STRING, NULLABLE}, {"leader", STRING, NULLABLE},
       {"currentStateTimestamp", INT64, SINCE(2)}, {"members", ARRAY(STRUCT(classic_member))});

/* ---- Consumer groups ----------------------------------------------------------------------- */

FIELDS(group_key, {"groupId", STRING});
FIELDS(member_key, {"groupId", STRING}, {"memberId", STRING});
FIELDS(regex_key, {"groupId", STRING}, {"regularExpression", STRING});

FIELDS(consumer_group, {"epoch", INT32}, {"metadataHash", INT64, TAG(0)});
FIELDS(racks, {"partition", INT32}, {"racks", ARRAY(STRING)});
FIELDS(consumer_topic, {"topicId", UUID}, {"topicName", STRING}, {"numPartitions", INT32},
       {"partitionMetadata", ARRAY(STRUCT(racks))});
FIELDS(consumer_topics, {"topics", ARRAY(STRUCT(consumer_topic))});
FIELDS(classic_protocol, {"name", STRING}, {"metadata", BYTES});
FIELDS(classic_protocols, {"sessionTimeoutMs", INT32},
       {"supportedProtocols", ARRAY(STRUCT(classic_protocol))});
FIELDS(consumer_member, {"instanceId", STRING, NULLABLE}, {"rackId", STRING, NULLABLE},
       {"clientId", STRING}, {"clientHost", STRING}, {"subscribedTopicNames", ARRAY(STRING)},
       {"subscribedTopicRegex", STRING, NULLABLE}, {"rebalanceTimeoutMs", INT32},
       {"serverAssignor", STRING, NULLABLE},
       {"classicMemberMetadata", STRUCT(classic_protocols), NULLABLE, TAG(0)});
FIELDS(target_epoch, {"assignmentEpoch", INT32}, {"assignmentTimestamp", INT64, TAG(0)});
FIELDS(topic_partitions, {"topicId", UUID}, {"partitions", ARRAY(INT32)});
FIELDS(target_assignment, {"topicPartitions", ARRAY(STRUCT(topic_partitions))});
FIELDS(assigned_partitions, {"topicId", UUID}, {"partitions", ARRAY(INT32)},
       {"assignmentEpochs", ARRAY(INT32), NULLABLE, TAG(0)});
FIELDS(consumer_assignment, {"memberEpoch", INT32}, {"previousMemberEpoch", INT32}, {"state", INT8},
       {"assignedPartitions", ARRAY(STRUCT(assigned_partitions))},
       {"partitionsPendingRevocation", ARRAY(STRUCT(assigned_partitions))});
FIELDS(regex, {"topics", ARRAY(STRING)}, {"version", INT64}, {"timestamp", INT64});

/* ---- Share groups -------------------------------------------------------------------------- */

FIELDS(share_group, {"epoch", INT32}, {"metadataHash", INT64});
FIELDS(share_member, {"rackId", STRING, NULLABLE}, {"clientId", STRING}, {"clientHost", STRING},
       {"subscribedTopicNames", ARRAY(STRING)});
FIELDS(share_assignment, {"memberEpoch", INT32}, {"previousMemberEpoch", INT32}, {"state", INT8},
       {"assignedPartitions", ARRAY(STRUCT(topic_partitions))});
FIELDS(share_partitions, {"topicId", UUID}, {"topicName", STRING}, {"partitions", ARRAY(INT32)});
FIELDS(share_topic, {"topicId", UUID}, {"topicName", STRING});
FIELDS(share_topics, {"initializingTopics", ARRAY(STRUCT(share_partitions))},
       {"initializedTopics", ARRAY(STRUCT(share_partitions))},
       {"deletingTopics", ARRAY(STRUCT(share_topic))});

/* ---- Streams groups ------------------------------------------------------------------------ */

FIELDS(key_value, {"key", STRING}, {"value", STRING});
FIELDS(streams_group, {"epoch", INT32}, {"metadataHash", INT64},
       {"validatedTopologyEpoch", INT32, TAG(0)},
       {"lastAssignmentConfigs", ARRAY(STRUCT(key_value)), NULLABLE, TAG(1)});
FIELDS(host_port, {"host", STRING}, {"port", UINT16});
FIELDS(streams_member, {"instanceId", STRING, NULLABLE}, {"rackId", STRING, NULLABLE},
       {"clientId", STRING}, {"clientHost", STRING}, {"rebalanceTimeoutMs", INT32},
       {"topologyEpoch", INT32}, {"processId", STRING},
       {"userEndpoint", STRUCT(host_port), NULLABLE}, {"clientTags", ARRAY(STRUCT(key_value))});
FIELDS(tasks, {"subtopologyId", STRING}, {"partitions", ARRAY(INT32)});
FIELDS(target_tasks, {"activeTasks", ARRAY(STRUCT(tasks))}, {"standbyTasks", ARRAY(STRUCT(tasks))},
       {"warmupTasks", ARRAY(STRUCT(tasks))});
FIELDS(assigned_tasks, {"subtopologyId", STRING}, {"partitions", ARRAY(INT32)},
       {"assignmentEpochs", ARRAY(INT32), NULLABLE, TAG(0)});
FIELDS(streams_assignment, {"memberEpoch", INT32}, {"previousMemberEpoch", INT32}, {"state", INT8},
       {"activeTasks", ARRAY(STRUCT(assigned_tasks))},
       {"standbyTasks", ARRAY(STRUCT(assigned_tasks))},
       {"warmupTasks", ARRAY(STRUCT(assigned_tasks))},
       {"activeTasksPendingRevocation", ARRAY(STRUCT(assigned_tasks))},
       {"standbyTasksPendingRevocation", ARRAY(STRUCT(assigned_tasks))},
       {"warmupTasksPendingRevocation", ARRAY(STRUCT(assigned_tasks))});
FIELDS(internal_topic, {"name", STRING}, {"partitions", INT32}, {"replicationFactor", INT16},
       {"topicConfigs", ARRAY(STRUCT(key_value))});
FIELDS(copartition_group, {"sourceTopics", ARRAY(INT16)}, {"sourceTopicRegex", ARRAY(INT16)},
       {"repartitionSourceTopics", ARRAY(INT16)});
FIELDS(subtopology, {"subtopologyId", STRING}, {"sourceTopics", ARRAY(STRING)},
       {"sourceTopicRegex", ARRAY(STRING)}, {"stateChangelogTopics", ARRAY(STRUCT(internal_topic))},
       {"repartitionSinkTopics", ARRAY(STRING)},
       {"repartitionSourceTopics", ARRAY(STRUCT(internal_topic))},
       {"copartitionGroups", ARRAY(STRUCT(copartition_group))});
FIELDS(topology, {"epoch", INT32}, {"subtopologies", ARRAY(STRUCT(subtopology))});

static const struct krc_schema group_records[] = {
    [0] = KEYED(offset_key, old_offset, 0, NEVER),
    [1] = KEYED(offset_key, offset, 4, 4),
    [2] = KEYED(classic_group_key, classic_group, 4, 4),
    [3] = KEYED(group_key, consumer_group, 0, 0),
    [4] = KEYED(group_key, consumer_topics, 0, 0),
    [5] = KEYED(member_key, consumer_member, 0, 0),
    [6] = KEYED(group_key, target_epoch, 0, 0),
    [7] = KEYED(member_key, target_assignment, 0, 0),
    [8] = KEYED(member_key, consumer_assignment, 0, 0),
    [10] = KEYED(member_key, share_member, 0, 0),
    [11] = KEYED(group_key, share_group, 0, 0),
    [12] = KEYED(group_key, target_epoch, 0, 0),
    [13] = KEYED(member_key, target_assignment, 0, 0),
    [14] = KEYED(member_key, share_assignment, 0, 0),
    [15] = KEYED(group_key, share_topics, 0, 0),
    [16] = KEYED(regex_key, regex, 0, 0),
    [17] = KEYED(group_key, streams_group, 0, 0),
    [19] = KEYED(member_key, streams_member, 0, 0),
    [20] = KEYED(group_key, target_epoch, 0, 0),
    [21] = KEYED(member_key, target_tasks, 0, 0),
    [22] = KEYED(member_key, streams_assignment, 0, 0),
    [23] = KEYED(group_key, topology, 0, 0),
};

/* ---- __transaction_state ------------------------------------------------------------------- */

FIELDS(transaction_key, {"transactionalId", STRING});
FIELDS(transaction_topic, {"topic", STRING}, {"partitionIds", ARRAY(INT32)});
FIELDS(transaction, {"producerId", INT64}, {"previousProducerId", INT64, SINCE(1), TAG(0)},
       {"nextProducerId", INT64, SINCE(1), TAG(1)}, {"producerEpoch", INT16},
       {"nextProducerEpoch", INT16, SINCE(1), TAG(3)}, {"transactionTimeoutMs", INT32},
       {"transactionStatus", INT8},
       {"transactionPartitions", ARRAY(STRUCT(transaction_topic)), NULLABLE},
       {"transactionLastUpdateTimestampMs", INT64}, {"transactionStartTimestampMs", INT64},
       {"clientTransactionVersion", INT16, SINCE(1), TAG(2)});

static const struct krc_schema transaction_records[] = {
    [0] = KEYED(transaction_key, transaction, 1, 1),
};

/* ---- __share_group_state ------------------------------------------------------------------- */

FIELDS(share_key, {"groupId", STRING}, {"topicId", UUID}, {"partition", INT32});
FIELDS(state_batch, {"firstOffset", INT64}, {"lastOffset", INT64}, {"deliveryState", INT8},
       {"deliveryCount", INT16});
FIELDS(share_snapshot, {"snapshotEpoch", INT32}, {"stateEpoch", INT32}, {"leaderEpoch", INT32},
       {"startOffset", INT64}, {"deliveryCompleteCount", INT32, TAG(0)}, {"createTimestamp", INT64},
       {"writeTimestamp", INT64}, {"stateBatches", ARRAY(STRUCT(state_batch))});
FIELDS(share_update, {"snapshotEpoch", INT32}, {"leaderEpoch", INT32}, {"startOffset", INT64},
       {"deliveryCompleteCount", INT32, TAG(0)}, {"stateBatches", ARRAY(STRUCT(state_batch))});

static const struct krc_schema share_records[] = {
    [0] = KEYED(share_key, share_snapshot, 0, 0),
    [1] = KEYED(share_key, share_update, 0, 0),
};

/* ---- __cluster_metadata -------------------------------------------------------------------- */

FIELDS(endpoint, {"name", STRING}, {"host", STRING}, {"port", UINT16}, {"securityProtocol", INT16});
FIELDS(feature, {"name", STRING}, {"minSupportedVersion", INT16}, {"maxSupportedVersion", INT16});
FIELDS(register_broker, {"brokerId", INT32}, {"isMigratingZkBroker", BOOL, SINCE(2)},
       {"incarnationId", UUID}, {"brokerEpoch", INT64}, {"endPoints", ARRAY(STRUCT(endpoint))},
       {"features", ARRAY(STRUCT(feature))}, {"rack", STRING, NULLABLE}, {"fenced", BOOL},
       {"inControlledShutdown", BOOL, SINCE(1)}, {"logDirs", ARRAY(UUID), SINCE(3), TAG(0)},
       {"cordonedLogDirs", ARRAY(UUID), NULLABLE, SINCE(4), TAG(1)});
FIELDS(change_broker, {"brokerId", INT32}, {"brokerEpoch", INT64}, {"fenced", INT8, TAG(0)},
       {"inControlledShutdown", INT8, SINCE(1), TAG(1)}, {"logDirs", ARRAY(UUID), SINCE(2), TAG(2)},
       {"cordonedLogDirs", ARRAY(UUID), NULLABLE, SINCE(3), TAG(3)});
FIELDS(unregister_broker, {"brokerId", INT32}, {"brokerEpoch", INT64});
FIELDS(fence_broker, {"id", INT32}, {"epoch", INT64});
FIELDS(register_controller, {"controllerId", INT32}, {"incarnationId", UUID},
       {"zkMigrationReady", BOOL}, {"endPoints", ARRAY(STRUCT(endpoint))},
       {"features", ARRAY(STRUCT(feature))});

FIELDS(topic, {"name", STRING}, {"topicId", UUID});
FIELDS(remove_topic, {"topicId", UUID});
FIELDS(partition, {"partitionId", INT32}, {"topicId", UUID}, {"replicas", ARRAY(INT32)},
       {"isr", ARRAY(INT32)}, {"removingReplicas", ARRAY(INT32)}, {"addingReplicas", ARRAY(INT32)},
       {"leader", INT32}, {"leaderRecoveryState", INT8, TAG(0)}, {"leaderEpoch", INT32},
       {"partitionEpoch", INT32}, {"directories", ARRAY(UUID), SINCE(1)},
       {"eligibleLeaderReplicas", ARRAY(INT32), NULLABLE, SINCE(2), TAG(1)},
       {"lastKnownElr", ARRAY(INT32), NULLABLE, SINCE(2), TAG(2)});
FIELDS(change_partition, {"partitionId", INT32}, {"topicId", UUID},
       {"isr", ARRAY(INT32), NULLABLE, TAG(0)}, {"leader", INT32, TAG(1)},
       {"replicas", ARRAY(INT32), NULLABLE, TAG(2)},
       {"removingReplicas", ARRAY(INT32), NULLABLE, TAG(3)},
       {"addingReplicas", ARRAY(INT32), NULLABLE, TAG(4)}, {"leaderRecoveryState", INT8, TAG(5)},
       {"directories", ARRAY(UUID), NULLABLE, SINCE(1), TAG(8)},
       {"eligibleLeaderReplicas", ARRAY(INT32), NULLABLE, SINCE(2), TAG(6)},
       {"lastKnownElr", ARRAY(INT32), NULLABLE, SINCE(2), TAG(7)});
FIELDS(clear_elr, {"topicName", STRING});

FIELDS(config, {"resourceType", INT8}, {"resourceName", STRING}, {"name", STRING},
       {"value", STRING, NULLABLE});
FIELDS(quota_entity, {"entityType", STRING}, {"entityName", STRING, NULLABLE});
FIELDS(client_quota, {"entity", ARRAY(STRUCT(quota_entity))}, {"key", STRING}, {"value", FLOAT64},
       {"remove", BOOL});
FIELDS(feature_level, {"name", STRING}, {"featureLevel", INT16});
FIELDS(producer_ids, {"brokerId", INT32}, {"brokerEpoch", INT64}, {"nextProducerId", INT64});
FIELDS(zk_migration, {"zkMigrationState", INT8});

FIELDS(delegation_token, {"owner", STRING}, {"requester", STRING}, {"renewers", ARRAY(STRING)},
       {"issueTimestamp", INT64}, {"maxTimestamp", INT64}, {"expirationTimestamp", INT64},
       {"tokenId", STRING});
FIELDS(remove_token, {"tokenId", STRING});
FIELDS(scram, {"name", STRING}, {"mechanism", INT8}, {"salt", BYTES}, {"storedKey", BYTES},
       {"serverKey", BYTES}, {"iterations", INT32});
FIELDS(remove_scram, {"name", STRING}, {"mechanism", INT8});
FIELDS(acl, {"id", UUID}, {"resourceType", INT8}, {"resourceName", STRING}, {"patternType", INT8},
       {"principal", STRING}, {"host", STRING}, {"operation", INT8}, {"permissionType", INT8});
FIELDS(remove_acl, {"id", UUID});

FIELDS(begin_transaction, {"name", STRING, NULLABLE, TAG(0)});
FIELDS(abort_transaction, {"reason", STRING, NULLABLE, TAG(0)});

static const struct krc_schema metadata_records[] = {
    [0] = UNKEYED("REGISTER_BROKER_RECORD", register_broker, 4),
    [1] = UNKEYED("UNREGISTER_BROKER_RECORD", unregister_broker, 0),
    [2] = UNKEYED("TOPIC_RECORD", topic, 0),
    [3] = UNKEYED("PARTITION_RECORD", partition, 2),
    [4] = UNKEYED("CONFIG_RECORD", config, 0),
    [5] = UNKEYED("PARTITION_CHANGE_RECORD", change_partition, 2),
    [7] = UNKEYED("FENCE_BROKER_RECORD", fence_broker, 0),
    [8] = UNKEYED("UNFENCE_BROKER_RECORD", fence_broker, 0),
    [9] = UNKEYED("REMOVE_TOPIC_RECORD", remove_topic, 0),
    [10] = UNKEYED("DELEGATION_TOKEN_RECORD", delegation_token, 0),
    [11] = UNKEYED("USER_SCRAM_CREDENTIAL_RECORD", scram, 0),
    [12] = UNKEYED("FEATURE_LEVEL_RECORD", feature_level, 0),
    [14] = UNKEYED("CLIENT_QUOTA_RECORD", client_quota, 0),
    [15] = UNKEYED("PRODUCER_IDS_RECORD", producer_ids, 0),
    [17] = UNKEYED("BROKER_REGISTRATION_CHANGE_RECORD", change_broker, 3),
    [18] = UNKEYED("ACCESS_CONTROL_ENTRY_RECORD", acl, 0),
    [19] = UNKEYED("REMOVE_ACCESS_CONTROL_ENTRY_RECORD", remove_acl, 0),
    [20] = UNKEYED("NO_OP_RECORD", nothing, 0),
    [21] = UNKEYED("ZK_MIGRATION_STATE_RECORD", zk_migration, 0),
    [22] = UNKEYED("REMOVE_USER_SCRAM_CREDENTIAL_RECORD", remove_scram, 0),
    [23] = UNKEYED("BEGIN_TRANSACTION_RECORD", begin_transaction, 0),
    [24] = UNKEYED("END_TRANSACTION_RECORD", nothing, 0),
    [25] = UNKEYED("ABORT_TRANSACTION_RECORD", abort_transaction, 0),
    [26] = UNKEYED("REMOVE_DELEGATION_TOKEN_RECORD", remove_token, 0),
    [27] = UNKEYED("REGISTER_CONTROLLER_RECORD", register_controller, 0),
    [28] = UNKEYED("CLEAR_ELR_RECORD", clear_elr, 0),
};

const struct krc_schemas krc_topic_schemas[] = {
    {"__consumer_offsets", group_records, COUNT(group_records), true},
    {"__transaction_state", transaction_records, COUNT(transaction_records), true},
    {"__share_group_state", share_records, COUNT(share_records), true},
    {"__cluster_metadata", metadata_records, COUNT(metadata_records), false},
};

/* ---- KRaft's control records --------------------------------------------------------------- */

FIELDS(voter, {"voterId", INT32}, {"voterDirectoryId", UUID, SINCE(1)});
FIELDS(leader_change, {"version", INT16}, {"leaderId", INT32}, {"voters", ARRAY(STRUCT(voter))},
       {"grantingVoters", ARRAY(STRUCT(voter))});
FIELDS(snapshot_header, {"version", INT16}, {"lastContainedLogTimestamp", INT64});
FIELDS(snapshot_footer, {"version", INT16});
FIELDS(kraft_version, {"version", INT16}, {"kRaftVersion", INT16});
FIELDS(voter_endpoint, {"name", STRING}, {"host", STRING}, {"port", UINT16});
FIELDS(supported_versions, {"minSupportedVersion", INT16}, {"maxSupportedVersion", INT16});
FIELDS(kraft_voter, {"voterId", INT32}, {"voterDirectoryId", UUID},
       {"endpoints", ARRAY(STRUCT(voter_endpoint))},
       {"kRaftVersionFeature", STRUCT(supported_versions)});
FIELDS(kraft_voters, {"version", INT16}, {"voters", ARRAY(STRUCT(kraft_voter))});

static const struct krc_schema control_records[] = {
    [2] = UNKEYED("LeaderChange:", leader_change, 1),
    [3] = UNKEYED("SnapshotHeader", snapshot_header, 0),
    [4] = UNKEYED("SnapshotFooter", snapshot_footer, 0),
    [5] = UNKEYED("KRaftVersion", kraft_version, 0),
    [6] = UNKEYED("KRaftVoters", kraft_voters, 0),
};

const struct krc_schemas krc_control_schemas = {
    .list = control_records,
    .count = COUNT(control_records),
};
