/* The query that fetches a partition's records, independently of any reader of that partition. */
#ifndef KRC_KAFKA_CLUSTER_METADATA_RECORDS_QUERY_H
#define KRC_KAFKA_CLUSTER_METADATA_RECORDS_QUERY_H

#include "kafka/cluster/metadata/queries.h"

extern const struct krc_query_kind krc_records_kind;

#endif
