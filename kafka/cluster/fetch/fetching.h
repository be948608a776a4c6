/*
 * Fetches partitions from a cluster, in one fetch session with each broker.
 *
 *   partition.h  one partition: the wanted offset and completed fetches
 *   session.h    fetch sessions (KIP-227)
 *   lanes.h      several fetches in flight to one broker
 *   request.h    which partitions to fetch from which broker, and when
 *   response.h   handles the responses
 *   stalled.h    reports partitions that make no progress
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_FETCHING_H
#define KRC_KAFKA_CLUSTER_FETCH_FETCHING_H

#include "kafka/cluster/fetch/partition.h"
#include "kafka/cluster/fetch/request.h"

void krc_fetching_open(struct krc_fetching *fetching, struct krc_link *link,
                       struct krc_nodes *nodes, struct krc_metadata *metadata,
                       struct krc_queries *queries);

/* Frees the fetch state.  Close all partitions and connections first. */
void krc_fetching_close(struct krc_fetching *fetching);

/* Starts fetching a partition that is in the metadata.  `owner` is its reader. */
int krc_fetch_open(struct krc_partition_fetch **fetch, struct krc_fetching *fetching,
                   struct krc_topic *topic, int32_t index, void *owner,
                   krc_error *error) KRC_MUST_USE;
void krc_fetch_close(struct krc_partition_fetch *fetch);

/* Queries the high watermark ahead of `fetch->query`, which has just been started.  The result is
 * used only if it arrives first and the high watermark is still unknown. */
void krc_fetch_ask_high_watermark(struct krc_partition_fetch *fetch);

/* Returns the largest number of unread responses that one broker has. */
int64_t krc_fetching_unread(const struct krc_fetching *fetching);

#endif
