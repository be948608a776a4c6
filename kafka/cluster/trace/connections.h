/*
 * Traces what happens on the connections of a cluster.
 */
#ifndef KRC_KAFKA_CLUSTER_TRACE_CONNECTIONS_H
#define KRC_KAFKA_CLUSTER_TRACE_CONNECTIONS_H

#include "kafka/cluster/broker/connection.h"

/* Set this as the link's `trace_ops` to trace a cluster. */
extern const struct krc_conn_trace_ops krc_conn_trace_ops;

#endif
