/*
 * Decides how much a Fetch request asks for.  Limits that the user has not set grow for a broker
 * that is far away (window.h), and when many partitions are behind.
 *
 * A broker looks into the log of every requested partition, even after its response is full.  Small
 * responses for thousands of partitions would take it quadratic time.  So responses grow with the
 * number of partitions, and partitions that would not fit wait for a later request.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_SIZING_H
#define KRC_KAFKA_CLUSTER_FETCH_SIZING_H

#include "kafka/cluster/fetch/session.h"

/* Returns the size limits for the next response, and for one partition in it. */
int32_t krc_sizing_max_bytes(const struct krc_session *session);
int32_t krc_sizing_partition_bytes(const struct krc_session *session);

/* Decides how many fetches may be in flight on the connection, given the number of partitions for
 * which the broker has records ready (lanes.h). */
void krc_sizing_count_lanes(struct krc_session *session, size_t flowing);

/* These functions return how many connections may fetch from the broker now, and the smallest size
 * limit of a request on each (spread.h). */
int64_t krc_sizing_most_connections(const struct krc_session *session);
int64_t krc_sizing_least_bytes(const struct krc_session *session);

/* Removes the partitions that can wait from the list; returns how many are left. */
size_t krc_sizing_select(struct krc_session *session, struct krc_partition_fetch **list,
                         size_t count);

/* Does the same for the remote lane (remote.h), and chooses the size limits of its request. */
size_t krc_sizing_select_remote(struct krc_session *lane, struct krc_partition_fetch **list,
                                size_t count);

/* Updates the limits after a response with `bytes` of records in `filled` partitions. */
void krc_sizing_answered(struct krc_session *session, size_t bytes, size_t filled,
                         int64_t round_trip_ms);

/* Marks the selected partitions as stuck if all of them got no records, so that they no longer keep
 * other partitions waiting.  Call it after distributing a response, with the value that `queue_end`
 * had before. */
void krc_sizing_find_stuck(struct krc_session *session, uint64_t queue_end);

/* Lowers the size limit because the connection broke after `received` bytes of a response. */
void krc_sizing_cut(struct krc_session *session, size_t received);

#endif
