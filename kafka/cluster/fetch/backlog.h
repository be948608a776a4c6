/*
 * Tells spread.h of each response and of the backlog at its broker.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_BACKLOG_H
#define KRC_KAFKA_CLUSTER_FETCH_BACKLOG_H

#include "kafka/cluster/fetch/session.h"

/* Call it after a response with `bytes` of records was distributed.  `idle_from_ms`: since when the reader had waited; INT64_MAX: it was busy. */
void krc_backlog_answered(struct krc_session *session, const struct krc_answer *answer,
                          size_t bytes, int64_t idle_from_ms);

#endif
