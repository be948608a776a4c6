/*
 * The lines of the trace for a connection's events, requests and responses.
 */
#include "kafka/cluster/trace/connections.h"

#include <stdarg.h>
#include <stdio.h>

#include "kafka/cluster/trace/messages.h"

KRC_PRINTF(3, 4)
static void trace_event(const struct krc_conn *conn, unsigned categories, const char *format, ...)
{
    struct krc_trace_line line = {.conn = conn, .categories = categories};
    va_list args;
    va_start(args, format);
    vsnprintf(line.text, sizeof line.text, format, args);
    va_end(args);
    krc_trace_end_line(&line);
}

static void trace_failure(const struct krc_conn *conn, int rc, const char *why)
{
    bool is_about_security = rc == KRC_E_REFUSED || conn->state == KRC_CONN_AUTHENTICATING ||
                             (conn->was_reached && conn->state != KRC_CONN_READY);
    bool is_advertised = !conn->is_server && !conn->was_reached && conn->has_address;
    /* Hide the broker's reason for a SASL failure, because it might quote our credentials. */
    if (rc == KRC_E_REFUSED && conn->sasl.api != NULL &&
        conn->sasl.api->id == KRC_API_SASL_AUTHENTICATE)
        why = "SASL authentication has failed";
    trace_event(conn, KRC_TRACE_BROKER | (is_about_security ? KRC_TRACE_SECURITY : 0),
                "failed after %lld ms: %s%s", (long long)(conn->link->now_ms - conn->attempt_ms),
                why, is_advertised ? " (address from advertised.listeners)" : "");
}

static void trace_request(const struct krc_conn *conn, const struct krc_inflight *sent,
                          const void *body)
{
    struct krc_traced_api api = krc_traced_api(sent->api->id);
    if (!krc_traces(&conn->link->tracer, api.category))
        return;
    struct krc_trace_line line = {.conn = conn, .api = sent->api, .categories = api.category};
    krc_trace_add(&line, "%s request %d (v%d)", sent->api->name, (int)sent->correlation_id,
                  sent->version);
    if (api.request != NULL)
        api.request(&line, body);
    krc_trace_end_line(&line);
}

static bool is_missing_acl(int16_t code)
{
    return code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED ||
           code == KRC_KAFKA_GROUP_AUTHORIZATION_FAILED ||
           code == KRC_KAFKA_CLUSTER_AUTHORIZATION_FAILED ||
           code == KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
}

static void trace_response(const struct krc_conn *conn, const struct krc_inflight *sent,
                           const void *body, size_t size, struct krc_response_status status)
{
    struct krc_traced_api api = krc_traced_api(sent->api->id);
    unsigned categories =
        api.category | (is_missing_acl(status.error_code) ? KRC_TRACE_SECURITY : 0);
    if (!krc_traces(&conn->link->tracer, categories))
        return;
    struct krc_trace_line line = {.conn = conn, .api = sent->api, .categories = categories};
    krc_trace_add(&line, "%s response %d after %lld ms, %zu bytes", sent->api->name,
                  (int)sent->correlation_id, (long long)(conn->link->now_ms - sent->sent_at_ms),
                  size);
    if (status.throttle_ms > 0)
        krc_trace_add(&line, ", throttled for %d ms by a quota", (int)status.throttle_ms);
    if (status.error_code != 0)
        krc_trace_add(&line, ":");
    krc_trace_add_error(&line, status.error_code);
    if (api.response != NULL)
        api.response(&line, body);
    krc_trace_end_line(&line);
}

static void trace_loss(const struct krc_conn *conn, const struct krc_inflight *sent)
{
    trace_event(conn, krc_traced_api(sent->api->id).category,
                "%s request %d has no response after %lld ms: the connection is closed",
                sent->api->name, (int)sent->correlation_id,
                (long long)(conn->link->now_ms - sent->sent_at_ms));
}

const struct krc_conn_trace_ops krc_conn_trace_ops = {trace_event, trace_failure, trace_request,
                                                      trace_response, trace_loss};
