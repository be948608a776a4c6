/*
 * Reports fetch sessions and partitions that make no progress.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_STALLED_H
#define KRC_KAFKA_CLUSTER_FETCH_STALLED_H

#include "kafka/cluster/fetch/partition.h"

void krc_fetching_look(struct krc_fetching *fetching, struct krc_stall_scan *scan);

#endif
