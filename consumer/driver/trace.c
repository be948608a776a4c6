/*
 * Connects the application's trace callback to clients.  The heartbeat thread must not call the
 * application, so its lines wait in a backlog until the owner holds the client again.
 */
#include "consumer/driver/client.h"
#include "kafka/cluster/trace/connections.h"

enum { TRACE_BACKLOG_MAX = 1 << 20 };

static void flush_trace_backlog(struct krc_client *client)
{
    const struct krc_tracer *tracer = &client->trace.tracer;
    struct krc_buffer lines = client->trace.backlog;
    size_t dropped = client->trace.dropped;
    client->trace.backlog = (struct krc_buffer){0};
    client->trace.dropped = 0;
    for (size_t at = 0; at < lines.len; at += strlen((const char *)lines.data + at) + 1)
        tracer->write(tracer->arg, (const char *)lines.data + at);
    krc_buffer_free(&lines);
    if (dropped > 0)
        KRC_TRACE(tracer, KRC_TRACE_ALL,
                  "%zu lines of the heartbeat thread were dropped while the application was busy",
                  dropped);
}

/* Detects the heartbeat thread, which redirects the link's notes while it holds the client. */
static bool is_in_heartbeat_thread(const struct krc_client *client)
{
    return client->cluster.link.note_arg != client->trace.owner;
}

static void flush_trace(struct krc_client *client)
{
    if (!is_in_heartbeat_thread(client))
        flush_trace_backlog(client);
}

static void write_trace_line(void *arg, const char *line)
{
    struct krc_client *client = arg;
    struct krc_client_trace *trace = &client->trace;
    if (!is_in_heartbeat_thread(client)) {
        flush_trace_backlog(client);
        trace->tracer.write(trace->tracer.arg, line);
    } else if (trace->backlog.len >= TRACE_BACKLOG_MAX ||
               krc_buffer_append(&trace->backlog, line, strlen(line) + 1, NULL) < 0) {
        trace->dropped++;
    }
}

static void trace_client(struct krc_client *client)
{
    struct krc_link *link = &client->cluster.link;
    client->trace = (struct krc_client_trace){
        .tracer = client->config->tracer, .owner = link->note_arg, .flush = flush_trace};
    link->tracer = (struct krc_tracer){client->trace.tracer.categories, krc_trace_print,
                                       write_trace_line, client};
    link->trace_ops = &krc_conn_trace_ops;
    KRC_TRACE(&link->tracer, KRC_TRACE_BROKER | KRC_TRACE_SECURITY,
              "new client of krc %s: security.protocol %s, client.id \"%s\"", KRC_VERSION,
              krc_config_text(client->config, "security.protocol"), client->config->client_id);
}

void krc_config_set_trace(krc_config *config, krc_trace_fn *trace, void *arg)
{
    config->tracer = (struct krc_tracer){config->tracer.categories, krc_trace_print, trace, arg};
    config->trace_client = trace_client;
}
