/*
 * Fetch requests: which partitions to fetch from which broker, and when.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_REQUEST_H
#define KRC_KAFKA_CLUSTER_FETCH_REQUEST_H

#include "kafka/cluster/fetch/partition.h"

/* Returns whether the partition has exactly one completed fetch, and the request for the following
 * records is in flight or about to be sent. */
bool krc_fetch_expects_more(struct krc_partition_fetch *fetch);

/* As krc_fetch_discard, for a seek.  The next fetch need not wait until the broker has given up on
 * finding records at the old offset. */
void krc_fetch_seek(struct krc_partition_fetch *fetch);

/* Sends the requests that are due; returns when to call again. */
int64_t krc_fetching_tick(struct krc_fetching *fetching);

/* Returns whether the reader has nothing to do, and only buffered.max.bytes prevents this session's
 * fetch. */
bool krc_session_lacks_memory(const struct krc_session *session);

#endif
