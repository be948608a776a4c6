/*
 * The query for committed offsets of our group: OffsetFetch to its coordinator.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_COMMITTED_QUERY_H
#define KRC_KAFKA_CLUSTER_METADATA_COMMITTED_QUERY_H

#include "kafka/cluster/metadata/queries.h"

extern const struct krc_query_kind krc_committed_kind;

#endif
