/*
 * How much a Fetch request asks for when many partitions are behind.
 *
 * A broker looks into the log of every requested partition, also after its response is full.  Small
 * responses for thousands of partitions would take it quadratic time.  So responses grow with the
 * number of partitions, and partitions that would not fit wait for a later request.
 */
#ifndef KRC_CLUSTER_FETCH_SIZING_H
#define KRC_CLUSTER_FETCH_SIZING_H

#include "cluster/fetch/session.h"

/* The size limit for the next response. */
int32_t krc_sizing_max_bytes(const struct krc_session *session);

/* Removes the partitions that can wait from the list; returns how many are left. */
size_t krc_sizing_select(struct krc_session *session, struct krc_partition_fetch **list,
                         size_t count);

/* A response had `bytes` of records, in `filled` partitions. */
void krc_sizing_answered(struct krc_session *session, size_t bytes, size_t filled);

/* If no selected partition got records, they stop keeping others waiting.  Call it after a response
 * was distributed, with the `queue_end` from before. */
void krc_sizing_find_stuck(struct krc_session *session, uint64_t queue_end);

/* The connection broke after `received` bytes of a response. */
void krc_sizing_cut(struct krc_session *session, size_t received);

#endif
