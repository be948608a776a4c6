/*
 * What the trace shows of the requests and responses of each API.
 */
#ifndef KRC_KAFKA_CLUSTER_TRACE_MESSAGES_H
#define KRC_KAFKA_CLUSTER_TRACE_MESSAGES_H

#include "kafka/cluster/trace/line.h"

/* Adds the fields of a message to a line that names its API. */
typedef void krc_trace_message_fn(struct krc_trace_line *line, const void *body);

struct krc_traced_api {
    unsigned category;
    krc_trace_message_fn *request, *response; /* NULL: no fields are shown */
};

struct krc_traced_api krc_traced_api(enum krc_api_name api);

#endif
