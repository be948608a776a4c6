/*
 * The parts that lines of the trace have in common: brokers, topics and errors.
 */
#include "kafka/cluster/trace/line.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/uuid.h"
#include "kafka/cluster/cluster.h"
#include "kafka/protocol/rights.h"

void krc_trace_add(struct krc_trace_line *line, const char *format, ...)
{
    if (line->len + 1 >= sizeof line->text)
        return;
    va_list args;
    va_start(args, format);
    vsnprintf(line->text + line->len, sizeof line->text - line->len, format, args);
    va_end(args);
    line->len += strlen(line->text + line->len);
}

void krc_trace_add_topic(struct krc_trace_line *line, struct krc_bytes name,
                         const struct krc_uuid *id)
{
    _Static_assert(offsetof(struct krc_cluster, link) == 0, "a link leads to its cluster");
    const struct krc_cluster *cluster = (const struct krc_cluster *)line->conn->link;
    char letters[KRC_UUID_LETTERS + 1];
    if (name.len == 0 && id != NULL) {
        const struct krc_topic *topic = krc_topic_find_id(&cluster->metadata, id);
        krc_uuid_format(id, letters);
        name = krc_bytes_of(topic != NULL ? topic->name : letters);
    }
    krc_trace_add(line, " %.*s", KRC_TRACE_TEXT(name));
}

void krc_trace_add_error(struct krc_trace_line *line, int16_t code)
{
    if (code != 0)
        krc_trace_add(line, " %s (%s)", krc_kafka_error_name(code),
                      krc_refusal_text(line->api->id, code));
}

void krc_trace_end_line(struct krc_trace_line *line)
{
    const struct krc_conn *conn = line->conn;
    char address[240], broker[24] = "bootstrap";
    krc_node_name(conn->node, address, sizeof address);
    if (!conn->is_server)
        snprintf(broker, sizeof broker, "broker %d", (int)conn->node->id);
    KRC_TRACE(&conn->link->tracer, line->categories, "[%s, %s, #%llu] %s", broker, address,
              (unsigned long long)conn->attempt, line->text);
    line->len = 0;
    line->text[0] = '\0';
}

void krc_trace_begin_detail(struct krc_trace_line *line)
{
    krc_trace_end_line(line);
    krc_trace_add(line, " ");
}
