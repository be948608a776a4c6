/* Read-only accessors for the state of a connection. */
#include "kafka/cluster/broker/connection.h"
#include "kafka/protocol/mock_cluster.h"

static int64_t now(const struct krc_conn *conn)
{
    return conn->link->now_ms;
}

bool krc_conn_has_partial_response(const struct krc_conn *conn)
{
    return conn->prefix_len > 0 || conn->frame != NULL;
}

bool krc_conn_wants_token(const struct krc_conn *conn)
{
    return conn->state == KRC_CONN_AUTHENTICATING && conn->sasl.settings == NULL;
}

/* When the SASL session is due for renewal, no more requests are sent.  Reauthentication starts
 * once no request is in flight. */
bool krc_conn_usable(const struct krc_conn *conn)
{
    return conn->state == KRC_CONN_READY && now(conn) >= conn->throttled_to_ms &&
           now(conn) < conn->session_ends_ms;
}

/* Returns when the connection becomes overdue, or INT64_MAX if it is not waiting for anything. */
static int64_t overdue_ms(const struct krc_conn *conn)
{
    if (conn->state == KRC_CONN_CLOSED)
        return INT64_MAX;
    if (conn->state != KRC_CONN_READY)
        return conn->overdue_ms;
    if (conn->first == NULL)
        return INT64_MAX;
    if (krc_conn_has_partial_response(conn))
        return conn->heard_ms + KRC_CONN_PATIENCE_MS;
    int64_t excused_ms = krc_greatest(conn->uploaded_ms, conn->throttled_to_ms);
    return krc_greatest(conn->first->overdue_ms, excused_ms + KRC_CONN_PATIENCE_MS);
}

bool krc_conn_is_overdue(const struct krc_conn *conn)
{
    return now(conn) >= overdue_ms(conn);
}

int16_t krc_conn_version(const struct krc_conn *conn, const struct krc_api *api)
{
    struct krc_api_range range = conn->versions[api->id];
    return conn->is_mock ? krc_mock_version(api, range.lowest, range.highest)
                         : krc_api_version(api, range.lowest, range.highest);
}

const char *krc_conn_check(const struct krc_conn *conn)
{
    int count = 0;
    for (const struct krc_inflight *sent = conn->first; sent != NULL; sent = sent->next)
        count++;
    if (count != conn->in_flight)
        return "the requests in flight are those in the list";
    if (conn->state == KRC_CONN_CLOSED && (count > 0 || conn->frame != NULL))
        return "a closed connection awaits nothing";
    if (conn->addresses != NULL && conn->state != KRC_CONN_CONNECTING &&
        conn->state != KRC_CONN_GREETING)
        return "addresses are kept only while connecting";
    if (conn->prefix_len > sizeof conn->prefix)
        return "the size of a response has four bytes";
    return NULL;
}

int64_t krc_conn_idle_end_ms(const struct krc_conn *conn)
{
    enum { EXTRA_IDLE_MS = 3000 };
    if (conn->is_extra)
        return krc_greatest(conn->used_at_ms, conn->wanted_ms) + EXTRA_IDLE_MS;
    return conn->used_at_ms + conn->link->settings.idle_close_ms;
}

int64_t krc_conn_deadline(const struct krc_conn *conn)
{
    int64_t at = conn->deadline_ms;
    if (conn->first != NULL)
        at = krc_sooner(at, conn->first->deadline_ms);
    else if (conn->state == KRC_CONN_READY)
        at = krc_sooner(at, krc_conn_idle_end_ms(conn));
    if (conn->state == KRC_CONN_READY && conn->first == NULL)
        at = krc_sooner(at, conn->session_ends_ms);
    if (overdue_ms(conn) > now(conn))
        at = krc_sooner(at, overdue_ms(conn));
    if (conn->throttled_to_ms > now(conn))
        at = krc_sooner(at, conn->throttled_to_ms);
    if (conn->state == KRC_CONN_CLOSED && conn->retry_at_ms > now(conn))
        at = krc_sooner(at, conn->retry_at_ms);
    return at;
}
