/*
 * Passes measurements of each Fetch response, and an estimate of the broker's backlog, to spread.h.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_BACKLOG_H
#define KRC_KAFKA_CLUSTER_FETCH_BACKLOG_H

#include "kafka/cluster/fetch/session.h"

/* Measures a response with `bytes` of records, after it was distributed to its partitions.
 * `idle_from_ms` is when the reader began to wait, or INT64_MAX if it was busy. */
void krc_backlog_answered(struct krc_session *session, const struct krc_response *response,
                          size_t bytes, int64_t idle_from_ms);

#endif
