/*
 * What a cluster's metadata says about gaps (offsets/gaps.h).
 */
#ifndef KRC_CONSUMER_SOURCE_CLUSTER_FACTS_H
#define KRC_CONSUMER_SOURCE_CLUSTER_FACTS_H

#include <string.h>

#include "kafka/cluster/cluster.h"
#include "offsets/gaps.h"

static inline unsigned krc_fact_of_vendor(const struct krc_metadata *metadata)
{
    static const char prefix[] = "redpanda.";
    return strncmp(metadata->cluster_id, prefix, sizeof prefix - 1) == 0 ? KRC_FACT_REDPANDA : 0;
}

static inline unsigned krc_fact_of_policy(const struct krc_topic *topic)
{
    static const unsigned facts[] = {[KRC_CLEANUP_UNKNOWN] = KRC_FACT_UNASKED,
                                     [KRC_CLEANUP_DELETE] = KRC_FACT_DELETE,
                                     [KRC_CLEANUP_COMPACT] = KRC_FACT_COMPACT,
                                     [KRC_CLEANUP_REFUSED] = KRC_FACT_REFUSED};
    return facts[topic->cleanup];
}

#endif
