/*
 * Loads the eligible leader replicas of all known partitions (DescribeTopicPartitions).
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_ELIGIBLE_H
#define KRC_KAFKA_CLUSTER_METADATA_ELIGIBLE_H

#include "kafka/cluster/metadata/request.h"

struct krc_eligible_leaders {
    struct krc_request request; /* for the next page of the response */
    struct krc_describe_topic_partitions_request body;
    struct krc_arena arena;
    struct krc_metadata *metadata;
    char topic[256]; /* where the next page starts; "": at the beginning */
    int32_t partition;
    bool is_over;
};

/* Prepares `request` for the next page.  Set `metadata`; the rest is zero or left from the last
 * page.  The request ends with KRC_E_UNSUPPORTED if the broker does not have the API. */
int krc_eligible_leaders_put(struct krc_eligible_leaders *description,
                             krc_error *error) KRC_MUST_USE;

void krc_eligible_leaders_end(struct krc_eligible_leaders *description);

#endif
