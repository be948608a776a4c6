/* The ListOffsets, OffsetForLeaderEpoch and DescribeConfigs queries (queries.h). */
#ifndef KRC_KAFKA_CLUSTER_METADATA_PARTITION_QUERY_H
#define KRC_KAFKA_CLUSTER_METADATA_PARTITION_QUERY_H

#include "kafka/cluster/metadata/queries.h"

extern const struct krc_query_kind krc_list_offsets_kind, krc_epoch_end_kind, krc_cleanup_kind;

#endif
