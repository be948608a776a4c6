/*
 * The requests in flight on a connection: sends them, and matches and reads their responses.
 */
#include "base/system.h"
#include "kafka/cluster/broker/connection.h"
#include "kafka/protocol/mock_cluster.h"

int krc_conn_send(struct krc_conn *conn, const struct krc_api *api, int16_t version,
                  const void *request, int32_t wait_ms, krc_response_fn *answer, void *arg,
                  krc_error *error)
{
    struct krc_link *link = conn->link;
    struct krc_inflight *sent = malloc(sizeof *sent);
    if (sent == NULL)
        return krc_fail_nomem(error, sizeof *sent);
    *sent = (struct krc_inflight){
        .sent_at_ms = conn->link->now_ms,
        .api = api,
        .version = version,
        .correlation_id = conn->next_correlation_id,
        .overdue_ms = conn->link->now_ms + wait_ms + KRC_CONN_PATIENCE_MS,
        .deadline_ms = conn->link->now_ms + link->settings.request_timeout_ms + wait_ms,
        .answer = answer,
        .arg = arg,
    };
    link->out.len = 0;
    int rc = krc_request_write(&link->out, api, version, sent->correlation_id,
                               link->settings.client_id, request, error);
    if (rc < 0) {
        free(sent);
        return rc;
    }
    conn->next_correlation_id = sent->correlation_id == INT32_MAX ? 0 : sent->correlation_id + 1;
    *conn->last = sent;
    conn->last = &sent->next;
    conn->in_flight++;
    conn->traffic.requests++;
    conn->traffic.sent_bytes += (int64_t)link->out.len;
    if (conn->state == KRC_CONN_READY)
        conn->used_at_ms = conn->link->now_ms;
    KRC_TRACE_CONN(conn, request, sent, request);
    link->io->send(link->io_arg, conn, link->out.data, link->out.len);
    if (api->id == KRC_API_SASL_AUTHENTICATE)
        krc_wipe(link->out.data, link->out.len);
    return KRC_OK;
}

/* Only the oldest request's response may have arrived in part. */
void krc_conn_lose_requests(struct krc_conn *conn, int rc, const char *why)
{
    struct krc_inflight *list = conn->first;
    struct krc_response answer = {
        .rc = rc, .why = why, .size = conn->refused_size, .came = conn->truncated_at};
    conn->first = NULL;
    conn->last = &conn->first;
    conn->in_flight = 0;
    for (struct krc_inflight *lost; (lost = list) != NULL;) {
        list = lost->next;
        answer.version = lost->version;
        KRC_TRACE_CONN(conn, loss, lost);
        lost->answer(lost->arg, &answer);
        answer.came = 0;
        free(lost);
    }
}

struct krc_inflight *krc_conn_take_answered(struct krc_conn *conn, const struct krc_frame *frame)
{
    int32_t id;
    struct krc_inflight *sent = conn->first;
    if (sent == NULL || !krc_response_correlation(frame->chunk.data, frame->chunk.len, &id) ||
        id != sent->correlation_id)
        return NULL;
    conn->first = sent->next;
    if (conn->first == NULL)
        conn->last = &conn->first;
    conn->in_flight--;
    conn->traffic.responses++;
    conn->traffic.received_bytes += (int64_t)(sizeof conn->prefix + frame->chunk.len);
    conn->traffic.response_ms += conn->link->now_ms - sent->sent_at_ms;
    return sent;
}

/* Applies a throttle time.  The broker reads no requests during that time, so the requests in
 * flight get later deadlines. */
static void be_throttled(struct krc_conn *conn, int32_t throttle_ms)
{
    conn->throttled_to_ms = conn->link->now_ms + throttle_ms;
    conn->traffic.throttles++;
    conn->traffic.throttle_ms += throttle_ms;
    for (struct krc_inflight *sent = conn->first; sent != NULL; sent = sent->next)
        sent->deadline_ms += throttle_ms;
}

int krc_conn_read_response(struct krc_conn *conn, const struct krc_inflight *sent,
                           struct krc_frame *frame, void *response, krc_error *error)
{
    struct krc_response_status status;
    size_t len = frame->chunk.len;
    if (conn->is_mock || conn->state == KRC_CONN_GREETING)
        conn->is_mock |= krc_mock_mend(sent->api->id, frame->chunk.data, &len);
    KRC_TRY(krc_response_read(frame->chunk.data, len, sent->api, sent->version, response,
                              &frame->arena, &status, error));
    if (conn->is_mock && sent->api->id == KRC_API_FETCH)
        krc_mock_seal_markers(response, frame->chunk.data);
    if (status.throttle_ms > 0)
        be_throttled(conn, status.throttle_ms);
    KRC_TRACE_CONN(conn, response, sent, response, len, status);
    return KRC_OK;
}

/* The timeout applies to time without traffic.  Each byte extends the deadline only a little, so
 * that a trickle of bytes cannot keep a request alive. */
void krc_conn_extend_deadlines(struct krc_conn *conn, size_t len)
{
    enum { BYTES_PER_MS_MIN = 8 };
    int64_t latest_ms = conn->link->now_ms + conn->link->settings.request_timeout_ms;
    for (struct krc_inflight *sent = conn->first; sent != NULL; sent = sent->next)
        if (sent->deadline_ms < latest_ms)
            sent->deadline_ms =
                krc_sooner(sent->deadline_ms + (int64_t)len / BYTES_PER_MS_MIN, latest_ms);
}

void krc_conn_uploaded(struct krc_conn *conn, size_t len)
{
    conn->uploaded_ms = conn->link->now_ms;
    krc_conn_extend_deadlines(conn, len);
}
