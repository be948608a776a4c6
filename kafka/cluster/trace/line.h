/*
 * Builds a line of the trace about a connection.  Text that does not fit is left out.
 */
#ifndef KRC_KAFKA_CLUSTER_TRACE_LINE_H
#define KRC_KAFKA_CLUSTER_TRACE_LINE_H

#include "kafka/cluster/broker/connection.h"

struct krc_trace_line {
    const struct krc_conn *conn;
    /* The API of the request or response that the line is about, or NULL. */
    const struct krc_api *api;
    unsigned categories;
    size_t len;
    char text[KRC_TRACE_LINE_MAX];
};

/* The arguments of "%.*s" for a struct krc_bytes, which may be null. */
#define KRC_TRACE_TEXT(bytes) (int)(bytes).len, (bytes).len > 0 ? (const char *)(bytes).data : ""

void krc_trace_add(struct krc_trace_line *line, const char *format, ...) KRC_PRINTF(2, 3);

/* Adds a space and the topic's name.  If the message has only the id, the name is looked up. */
void krc_trace_add_topic(struct krc_trace_line *line, struct krc_bytes name,
                         const struct krc_uuid *id);

/* Adds a space, Kafka's name of the error, and its meaning.  For 0, it adds nothing. */
void krc_trace_add_error(struct krc_trace_line *line, int16_t code);

/* Writes the line after the name of its broker, and empties it. */
void krc_trace_end_line(struct krc_trace_line *line);

/* Ends the line, and begins an indented one for a part of the same response. */
void krc_trace_begin_detail(struct krc_trace_line *line);

#endif
