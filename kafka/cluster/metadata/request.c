/*
 * Finds a connection for a request, sends it, and retries.
 */
#include "kafka/cluster/metadata/request.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/list.h"

/* The argument of the connection's callback.  The request may be dropped before the response
 * comes. */
struct krc_request_sent {
    struct krc_requests *requests;
    struct krc_request *request;
};

/* ---- The list ------------------------------------------------------------------------------- */

static void unlink_request(struct krc_request *request)
{
    if (request->back != NULL)
        KRC_LIST_REMOVE(request, next, back);
}

static void put_open(struct krc_requests *requests, struct krc_request *request)
{
    request->state = KRC_REQUEST_OPEN;
    KRC_LIST_INSERT(&requests->open, request, next, back);
}

const char *krc_request_check(const struct krc_request *request)
{
    if ((request->state == KRC_REQUEST_OPEN || request->sent != NULL) != (request->back != NULL))
        return "the open and the sent requests are those in the lists";
    if ((request->state == KRC_REQUEST_SENT) != (request->sent != NULL))
        return "only a request that was sent awaits an answer";
    return NULL;
}

void krc_request_begin(struct krc_requests *requests, struct krc_request *request)
{
    krc_request_drop(request);
    request->rc = KRC_OK;
    request->error_code = 0;
    request->why[0] = '\0';
    request->was_sent = false;
    krc_backoff_clear(&request->backoff);
    put_open(requests, request);
}

void krc_request_drop(struct krc_request *request)
{
    KRC_CHECK(krc_request_check(request));
    unlink_request(request);
    if (request->sent != NULL)
        request->sent->request = NULL;
    request->sent = NULL;
    request->state = KRC_REQUEST_IDLE;
}

/* ---- Responses ------------------------------------------------------------------------------ */

static void done(struct krc_request *request, int rc)
{
    unlink_request(request);
    request->state = KRC_REQUEST_DONE;
    request->rc = rc;
}

enum krc_response_action krc_request_action(struct krc_request *request, int16_t error_code)
{
    if (krc_coordinator_moved(error_code))
        return KRC_RESPONSE_MOVED;
    if (krc_kafka_error_retriable(error_code))
        return KRC_RESPONSE_RETRY;
    request->rc = error_code == 0 ? KRC_OK : KRC_E_REFUSED;
    return KRC_RESPONSE_FINAL;
}

int krc_request_explain(const struct krc_request *request, krc_error *error)
{
    const char *api = request->api->name;
    if (request->rc == KRC_E_UNSUPPORTED)
        return krc_fail(error, request->rc, "the broker is too old for %s", api);
    if (request->rc == KRC_E_NOMEM)
        return krc_fail(error, request->rc, "%s failed: out of memory", api);
    if (request->error_code == 0)
        return krc_fail(error, request->rc, "no response to %s%s%s", api,
                        request->why[0] == '\0' ? "" : ": ", request->why);
    int rc = krc_fail(error, request->rc, "%s failed: %s (%s)", api,
                      krc_kafka_error_name(request->error_code),
                      krc_refusal_text(request->api->id, request->error_code));
    return krc_error_set_kind(krc_refusal_kind(request->error_code), rc, error);
}

static void look_elsewhere(struct krc_requests *requests, struct krc_request *request,
                           const char *why)
{
    if (request->coordinator != NULL)
        krc_coordinator_lost(request->coordinator, why);
    else if (request->topic != NULL)
        krc_metadata_refresh(requests->metadata);
}

static void retry(struct krc_requests *requests, struct krc_request *request)
{
    if (request->resend == KRC_RESEND_NEVER) {
        done(request, KRC_E_IO);
        return;
    }
    krc_backoff_fail(requests->link, &request->backoff);
    put_open(requests, request);
}

static void unanswered(struct krc_requests *requests, struct krc_request *request, const char *why)
{
    snprintf(request->why, sizeof request->why, "%s", why);
    look_elsewhere(requests, request, why);
    if (request->resend == KRC_RESEND_IF_ANSWERED)
        done(request, KRC_E_IO);
    else
        retry(requests, request);
}

static void answered(void *arg, const struct krc_response *response)
{
    struct krc_request_sent *sent = arg;
    struct krc_requests *requests = sent->requests;
    struct krc_request *request = sent->request;
    free(sent);
    if (request == NULL)
        return;
    unlink_request(request);
    request->sent = NULL;
    request->error_code = 0;
    if (response->rc < 0) {
        unanswered(requests, request, response->why);
        return;
    }
    switch (request->take(request, response, &request->error_code)) {
    case KRC_RESPONSE_FINAL:
        if (request->coordinator != NULL)
            krc_coordinator_heard(request->coordinator);
        done(request, request->rc);
        return;
    case KRC_RESPONSE_MOVED:
        if (request->coordinator != NULL)
            krc_coordinator_refused(request->coordinator, request->error_code);
        look_elsewhere(requests, request, krc_kafka_error_name(request->error_code));
        break;
    case KRC_RESPONSE_RETRY:
        break;
    }
    retry(requests, request);
}

/* ---- Sending -------------------------------------------------------------------------------- */

/* Returns the connection for the request, or NULL if it is not usable now. */
static struct krc_conn *conn_for(struct krc_requests *requests, struct krc_request *request,
                                 int64_t *next_ms)
{
    if (request->coordinator != NULL)
        return krc_coordinator_conn(request->coordinator, request->purpose, next_ms);
    if (request->topic == NULL && request->node_id < 0)
        return krc_any_conn(requests->nodes);
    const struct krc_partition_info *p =
        request->topic == NULL ? NULL : krc_partition_info(request->topic, request->partition);
    struct krc_node *node =
        krc_node_find(requests->nodes, p != NULL ? p->leader_id : request->node_id);
    if (node == NULL)
        krc_metadata_refresh(requests->metadata);
    return node == NULL ? NULL : krc_node_conn(node, request->purpose);
}

/* Returns the API version to use, or -1 if the broker has no suitable version. */
static int16_t version_for(const struct krc_request *request, const struct krc_conn *conn)
{
    int16_t version = krc_conn_version(conn, request->api);
    if (request->highest > 0 && version > request->highest)
        version =
            conn->versions[request->api->id].lowest <= request->highest ? request->highest : -1;
    return version;
}

static void send(struct krc_requests *requests, struct krc_request *request, struct krc_conn *conn)
{
    struct krc_request_sent *sent = calloc(1, sizeof *sent);
    krc_error error;
    if (sent == NULL) {
        krc_backoff_fail(requests->link, &request->backoff);
        return;
    }
    *sent = (struct krc_request_sent){requests, request};
    unlink_request(request);
    KRC_LIST_INSERT(&requests->sent, request, next, back);
    request->state = KRC_REQUEST_SENT;
    request->sent = sent;
    request->sent_ms = requests->link->now_ms;
    int rc = krc_conn_send(conn, request->api, request->version, request->body, request->wait_ms,
                           answered, sent, &error);
    request->was_sent |= rc >= 0;
    if (rc >= 0)
        return;
    free(sent);
    unlink_request(request);
    request->sent = NULL;
    snprintf(request->why, sizeof request->why, "%.199s", error.message);
    if (rc == KRC_E_NOMEM)
        retry(requests, request);
    else
        done(request, rc);
}

static void try_to_send(struct krc_requests *requests, struct krc_request *request,
                        int64_t *next_ms)
{
    if (krc_backoff_waits(requests->link, &request->backoff)) {
        *next_ms = krc_sooner(*next_ms, request->backoff.not_before_ms);
        return;
    }
    struct krc_conn *conn = conn_for(requests, request, next_ms);
    if (conn == NULL && request->coordinator != NULL && request->coordinator->error_code != 0) {
        request->error_code = request->coordinator->error_code;
        done(request, KRC_E_REFUSED);
    }
    if (conn == NULL)
        return;
    request->version = version_for(request, conn);
    if (request->version < 0)
        done(request, KRC_E_UNSUPPORTED);
    else if (request->is_obsolete != NULL && request->is_obsolete(request))
        done(request, KRC_E_REFUSED);
    else
        send(requests, request, conn);
}

int64_t krc_requests_tick(struct krc_requests *requests)
{
    int64_t next_ms = INT64_MAX;
    for (struct krc_request *request = requests->open, *next; request != NULL; request = next) {
        next = request->next;
        try_to_send(requests, request, &next_ms);
        if (request->state == KRC_REQUEST_DONE) /* wake the caller that waits for the request */
            next_ms = requests->link->now_ms + 1;
    }
    return next_ms;
}

/* ---- Error reporting ------------------------------------------------------------------------ */

static const struct krc_request *first_failed(const struct krc_request *request,
                                              const struct krc_request *explained)
{
    while (request != NULL && (request->error_code == 0 || request == explained))
        request = request->next;
    return request;
}

void krc_requests_look(struct krc_requests *requests, const struct krc_request *explained,
                       struct krc_stall_scan *scan)
{
    const struct krc_request *request = first_failed(requests->open, explained);
    if (request == NULL)
        request = first_failed(requests->sent, explained);
    if (request == NULL)
        krc_stall_clear(scan, &requests->stall);
    else
        krc_stall_retrying(scan, &requests->stall, request->api, request->error_code);
}
