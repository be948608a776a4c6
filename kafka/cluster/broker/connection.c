/*
 * The life of a connection: connecting, authenticating, receiving responses, and failing.
 */
#include "kafka/cluster/broker/connection.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/names.h"
#include "base/printable.h"
#include "kafka/cluster/broker/backoff.h"

/* The highest ApiVersions version that all brokers since 2.4 support.  Older brokers need a second
 * request. */
enum { GREETING_VERSION = 3 };

const char krc_no_address[] = "not a valid address (advertised.listeners)";

void krc_conn_init(struct krc_conn *conn, const char *host, int32_t port)
{
    *conn = (struct krc_conn){.link = conn->link,
                              .node = conn->node,
                              .is_server = conn->is_server,
                              .purpose = conn->purpose,
                              .is_extra = conn->is_extra,
                              .next = conn->next,
                              .back = conn->back,
                              .host = host,
                              .port = port,
                              .has_address = krc_is_address(host, strlen(host), port),
                              .round_trip_ms = INT64_MAX,
                              .deadline_ms = INT64_MAX,
                              .session_ends_ms = INT64_MAX};
    conn->last = &conn->first;
    if (!conn->has_address)
        snprintf(conn->error, sizeof conn->error, "%s", krc_no_address);
}

static void forget_addresses(struct krc_conn *conn)
{
    free(conn->addresses);
    conn->addresses = NULL;
    conn->address_count = 0;
    conn->earlier_address = KRC_NONE_GREETED;
}

static int64_t now(const struct krc_conn *conn)
{
    return conn->link->now_ms;
}

/* ---- Closing --------------------------------------------------------------------------------  */

static void end_sasl(struct krc_conn *conn)
{
    krc_sasl_exchange_end(&conn->sasl);
    conn->session_ends_ms = INT64_MAX;
}

static void hang_up(struct krc_conn *conn)
{
    if (conn->state == KRC_CONN_CLOSED)
        return;
    conn->truncated_at = conn->frame != NULL ? conn->frame_len : 0;
    conn->state = KRC_CONN_CLOSED;
    conn->link->io->close(conn->link->io_arg, conn);
    end_sasl(conn);
    krc_frame_drop(conn->frame);
    conn->frame = NULL;
    conn->prefix_len = 0;
    conn->deadline_ms = INT64_MAX;
    conn->throttled_to_ms = 0;
    conn->round_trip_ms = INT64_MAX;
}

void krc_conn_close(struct krc_conn *conn, const char *why)
{
    if (conn->state != KRC_CONN_CLOSED)
        KRC_TRACE_CONN(conn, event, KRC_TRACE_BROKER, "disconnecting: %s", why);
    hang_up(conn);
    forget_addresses(conn);
    krc_conn_lose_requests(conn, KRC_E_IO, why);
}

static void keep_error(struct krc_conn *conn, const char *why)
{
    /* The reason is escaped, because it may quote the broker. */
    krc_printable(conn->error, sizeof conn->error, why, strlen(why));
}

/* Ends this attempt with the error in conn->error.  `rc` is the error for requests in flight. */
static void back_off(struct krc_conn *conn, int rc, bool refused)
{
    const struct krc_cluster_settings *s = &conn->link->settings;
    conn->failed_in_use = conn->state != KRC_CONN_READY || conn->first != NULL;
    hang_up(conn);
    forget_addresses(conn);
    conn->refused = refused;
    conn->auth_failed = false;
    conn->retry_at_ms = now(conn) + krc_backoff_ms(conn->link, s->reconnect_backoff_ms,
                                                   s->reconnect_backoff_max_ms, conn->failures);
    conn->failures++;
    conn->link->failures++;
    conn->traffic.failures++;
    krc_conn_lose_requests(conn, rc, conn->error);
}

static void connect_next(struct krc_conn *conn)
{
    const struct krc_cluster_settings *s = &conn->link->settings;
    conn->state = KRC_CONN_CONNECTING;
    conn->deadline_ms = now(conn) + krc_backoff_ms(conn->link, s->connect_timeout_ms,
                                                   s->connect_timeout_max_ms, conn->failures);
    conn->link->io->connect(conn->link->io_arg, conn, &conn->addresses[conn->address_at]);
}

static void try_next_address(struct krc_conn *conn, int rc, bool refused, const char *why)
{
    if (conn->state == KRC_CONN_GREETING) {
        keep_error(conn, why);
        conn->earlier_address = refused ? KRC_GREETING_REFUSED : KRC_GREETING_FAILED;
    }
    hang_up(conn);
    krc_conn_lose_requests(conn, rc, why);
    conn->address_at++;
    connect_next(conn);
}

/* Fails the connection, or tries the next address.  A load balancer without a back end accepts
 * connections, so only a response proves that an address works.  If no address works, we prefer the
 * error of an address that accepted the connection, because it says the most. */
KRC_PRINTF(4, 5)
static void fail(struct krc_conn *conn, int rc, bool refused, const char *format, ...)
{
    char why[sizeof conn->error];
    va_list args;
    va_start(args, format);
    vsnprintf(why, sizeof why, format, args);
    va_end(args);
    KRC_TRACE_CONN(conn, failure, rc, why);
    if (conn->address_at + 1 < conn->address_count) {
        try_next_address(conn, rc, refused, why);
    } else if (conn->state == KRC_CONN_CONNECTING && conn->earlier_address != KRC_NONE_GREETED) {
        back_off(conn, rc, conn->earlier_address == KRC_GREETING_REFUSED);
    } else {
        keep_error(conn, why);
        back_off(conn, rc, refused);
    }
}

void krc_conn_auth_failed(struct krc_conn *conn, int rc, const char *format, ...)
{
    char why[sizeof conn->error];
    va_list args;
    va_start(args, format);
    vsnprintf(why, sizeof why, format, args);
    va_end(args);
    KRC_TRACE_CONN(conn, failure, KRC_E_REFUSED, why);
    keep_error(conn, why);
    back_off(conn, rc, true);
    conn->auth_failed = conn->link->has_auth_failure = true;
    conn->auth_failure_reported = conn->is_extra;
}

/* Guesses whether the listener requires SASL.  Such a listener responds to ApiVersions, and closes
 * the connection at the next request.  Connections also break for other reasons, so this must
 * happen several times, and before any broker has responded. */
static bool wants_sasl(struct krc_conn *conn)
{
    enum { ENOUGH = 3 };
    if (krc_conn_has_partial_response(conn))
        conn->unanswered = 0;
    return conn->state == KRC_CONN_READY && conn->link->answers == 0 &&
           !krc_conn_has_partial_response(conn) && conn->first != NULL &&
           conn->link->settings.sasl == NULL && ++conn->unanswered >= ENOUGH;
}

void krc_conn_failed(struct krc_conn *conn, bool refused, const char *format, ...)
{
    char why[sizeof conn->error];
    va_list args;
    va_start(args, format);
    vsnprintf(why, sizeof why, format, args);
    va_end(args);
    if (wants_sasl(conn))
        krc_conn_auth_failed(conn, KRC_E_REFUSED,
                             "%s at the first request, repeatedly, as a listener that requires "
                             "SASL does (security.protocol)",
                             why);
    else
        fail(conn, KRC_E_IO, refused, "%s", why);
}

/* ---- Connecting -----------------------------------------------------------------------------  */

void krc_conn_want(struct krc_conn *conn)
{
    conn->wanted_ms = now(conn);
    if (conn->state != KRC_CONN_CLOSED || now(conn) < conn->retry_at_ms)
        return;
    conn->attempt = ++conn->link->attempts;
    conn->attempt_ms = now(conn);
    if (!conn->has_address) {
        fail(conn, KRC_E_IO, true, "%s", krc_no_address);
        return;
    }
    conn->state = KRC_CONN_RESOLVING;
    conn->used_at_ms = INT64_MAX; /* the idle timeout starts only when the connection is ready */
    conn->overdue_ms = now(conn) + KRC_CONN_PATIENCE_MS;
    conn->traffic.connects++;
    conn->link->io->resolve(conn->link->io_arg, conn);
}

void krc_conn_resolved(struct krc_conn *conn, const struct krc_address *addresses, size_t count)
{
    count = count < KRC_ADDRESSES_MAX ? count : KRC_ADDRESSES_MAX;
    forget_addresses(conn);
    conn->addresses = malloc(count * sizeof *addresses);
    if (conn->addresses == NULL) {
        fail(conn, KRC_E_NOMEM, false, "out of memory for addresses");
        return;
    }
    memcpy(conn->addresses, addresses, count * sizeof *addresses);
    conn->address_count = count;
    conn->address_at = 0;
    connect_next(conn);
}

static void greeted(void *arg, const struct krc_response *answer);
static void authenticate(struct krc_conn *conn);

static void greet(struct krc_conn *conn, int16_t version)
{
    struct krc_api_versions_request request = {
        .software_name = krc_bytes_of("krc"),
        .software_version = krc_bytes_of(KRC_VERSION),
    };
    krc_error error;
    conn->state = KRC_CONN_GREETING;
    conn->deadline_ms = INT64_MAX; /* the request has its own deadline */
    if (krc_conn_send(conn, &krc_api_versions_api, version, &request, 0, greeted, conn, &error) < 0)
        fail(conn, error.code, false, "%s", error.message);
}

void krc_conn_connected(struct krc_conn *conn)
{
    conn->was_reached = true;
    conn->is_mock = false;
    greet(conn, GREETING_VERSION);
}

/* Retries ApiVersions with a lower version.  The broker's rejection may list the versions that it
 * supports. */
static void greet_again(struct krc_conn *conn, int16_t tried)
{
    int16_t version = krc_conn_version(conn, &krc_api_versions_api);
    if (version < 0 || version >= tried)
        version = 0;
    if (tried == 0)
        fail(conn, KRC_E_UNSUPPORTED, true, "no common version of ApiVersions");
    else
        greet(conn, version);
}

static bool has_been_ready(const struct krc_conn *conn)
{
    return conn->used_at_ms != INT64_MAX;
}

void krc_conn_admit(struct krc_conn *conn)
{
    if (!has_been_ready(conn))
        KRC_TRACE_CONN(conn, event, KRC_TRACE_BROKER, "ready after %lld ms",
                       (long long)(now(conn) - conn->attempt_ms));
    conn->state = KRC_CONN_READY;
    conn->link_failures = conn->link->failures;
    conn->used_at_ms = krc_sooner(conn->used_at_ms, now(conn));
}

static void await_admission(struct krc_conn *conn)
{
    conn->state = KRC_CONN_IDENTIFYING;
    conn->refused = conn->auth_failed = false;
    if (has_been_ready(conn))
        krc_conn_admit(conn);
}

static void greeted(void *arg, const struct krc_response *answer)
{
    struct krc_conn *conn = arg;
    if (answer->rc < 0)
        return; /* the connection was closed, and has the error */
    const struct krc_api_versions_response *response = answer->response;
    if (conn->earlier_address != KRC_NONE_GREETED)
        conn->error[0] = '\0';
    forget_addresses(conn);
    krc_api_ranges(conn->versions, response);
    if (response->error_code == KRC_KAFKA_UNSUPPORTED_VERSION)
        greet_again(conn, answer->version);
    else if (response->error_code != 0)
        fail(conn, KRC_E_UNSUPPORTED, true, "ApiVersions failed: %s",
             krc_kafka_error_name(response->error_code));
    else if (krc_conn_version(conn, &krc_fetch_api) < 0)
        fail(conn, KRC_E_UNSUPPORTED, true,
             "older than Kafka 0.11, or not a broker: no common version of Fetch");
    else if (krc_conn_version(conn, &krc_metadata_api) < 0)
        fail(conn, KRC_E_UNSUPPORTED, true, "not a broker: no common version of Metadata");
    else if (conn->link->settings.sasl != NULL)
        authenticate(conn);
    else
        await_admission(conn);
}

/* ---- Authentication ------------------------------------------------------------------------- */

static void sasl_answered(void *arg, const struct krc_response *answer);

/* Makes the connection ready, and schedules reauthentication at 85 to 95 percent of the session
 * lifetime, as the Java client does, so that clients spread out.  Brokers refuse to reauthenticate
 * within a second of the last time.  If a token expires sooner, they close the connection, and the
 * next connection authenticates from scratch. */
static void be_authenticated(struct krc_conn *conn, int64_t lifetime_ms)
{
    enum { APART_MS = 1000 };
    int64_t early_ms = lifetime_ms / 100 * (int64_t)(85 + krc_random(conn->link) % 11);
    end_sasl(conn);
    KRC_TRACE_CONN(conn, event, KRC_TRACE_SECURITY, "authenticated with %s",
                   krc_sasl_name(conn->link->settings.sasl->mechanism));
    if (lifetime_ms > 0)
        conn->session_ends_ms = now(conn) + (early_ms > APART_MS ? early_ms : APART_MS);
    await_admission(conn);
}

/*
 * Continues the SASL exchange.  `rc` is 1 to send the next request, 0 if the exchange is done, or
 * its error.
 *
 * Brokers refuse another principal on the same connection, and the subject of tokens may change.  A
 * credential may also have been revoked while it was cached.  So only a new connection with a new
 * credential shows that the settings are invalid.
 */
static void continue_sasl(struct krc_conn *conn, int rc, krc_error *error)
{
    struct krc_sasl_exchange *sasl = &conn->sasl;
    int16_t version =
        sasl->api->id == KRC_API_SASL_HANDSHAKE ? 1 : krc_conn_version(conn, sasl->api);
    if (rc == 1)
        rc = krc_conn_send(conn, sasl->api, version, &sasl->request, 0, sasl_answered, conn, error);
    else if (rc == 0)
        be_authenticated(conn, sasl->lifetime_ms);
    bool is_refused = rc == KRC_E_REFUSED && sasl->api->id == KRC_API_SASL_AUTHENTICATE;
    if (is_refused && conn->credential_id != 0)
        conn->link->io->refused(conn->link->io_arg, conn->credential_id);
    if (rc == KRC_E_NOMEM || (is_refused && conn->is_credential_reused && !has_been_ready(conn)))
        fail(conn, rc, false, "%s", error->message);
    else if (rc < 0 && has_been_ready(conn))
        krc_conn_close(conn, "the session could not be renewed");
    else if (rc < 0)
        krc_conn_auth_failed(conn, rc, "%s", error->message);
}

static void sasl_answered(void *arg, const struct krc_response *answer)
{
    struct krc_conn *conn = arg;
    krc_error error;
    if (answer->rc >= 0) /* else the connection was closed, and has the error */
        continue_sasl(conn, krc_sasl_exchange_answered(&conn->sasl, answer->response, &error),
                      &error);
}

static void begin_sasl(struct krc_conn *conn, struct krc_credential *credential)
{
    krc_error error;
    struct krc_sasl_login login = {conn->link->settings.sasl, conn->host, credential->token,
                                   &credential->context};
    conn->credential_id = credential->id;
    conn->is_credential_reused = credential->is_reused;
    continue_sasl(conn, krc_sasl_exchange_begin(&conn->sasl, &login, &error), &error);
}

static void authenticate(struct krc_conn *conn)
{
    struct krc_link *link = conn->link;
    if (conn->state == KRC_CONN_READY) /* the connection's SASL session is about to expire */
        conn->overdue_ms = now(conn) + KRC_CONN_PATIENCE_MS;
    conn->state = KRC_CONN_AUTHENTICATING;
    end_sasl(conn);
    if (krc_conn_version(conn, &krc_sasl_handshake_api) < 1 ||
        krc_conn_version(conn, &krc_sasl_authenticate_api) < 0) {
        krc_conn_auth_failed(conn, KRC_E_UNSUPPORTED, "krc needs Kafka 1.0 or later for SASL");
    } else if (krc_sasl_credential(link->settings.sasl->mechanism) != NULL) {
        conn->deadline_ms = now(conn) + link->settings.request_timeout_ms;
        KRC_TRACE_CONN(conn, event, KRC_TRACE_SECURITY, "waiting for the %s",
                       krc_sasl_credential(link->settings.sasl->mechanism));
        link->io->token(link->io_arg, conn);
    } else {
        begin_sasl(conn, &(struct krc_credential){0});
    }
}

void krc_conn_token(struct krc_conn *conn, struct krc_credential *credential)
{
    KRC_ASSERT(krc_conn_wants_token(conn));
    conn->deadline_ms = INT64_MAX; /* requests have their own deadlines */
    begin_sasl(conn, credential);
}

/* ---- Responses ------------------------------------------------------------------------------ */

static void refuse_size(struct krc_conn *conn, int32_t size)
{
    const char *other = krc_other_protocol(conn->prefix);
    bool greeting = conn->state == KRC_CONN_GREETING;
    int rc = !greeting && size > 0 ? KRC_E_TOO_LARGE : KRC_E_CORRUPT;
    if (greeting && other == NULL)
        other = "not a Kafka broker: unknown protocol";
    conn->refused_size = size;
    if (rc == KRC_E_TOO_LARGE)
        fail(conn, rc, greeting,
             "a response of %ld bytes exceeds receive.message.max.bytes (%lld); raise it",
             (long)size, (long long)conn->link->settings.receive_max_bytes);
    else
        fail(conn, rc, greeting, "%s", other != NULL ? other : "invalid size of a response");
}

/* Starts a response whose size has arrived.  The size includes the 4 bytes of the correlation
 * id. */
static bool begin_frame(struct krc_conn *conn)
{
    enum { GREETING_MAX = 1 << 20 };
    int32_t size = (int32_t)krc_be32(conn->prefix);
    int64_t most = conn->state == KRC_CONN_GREETING
                       ? krc_sooner(GREETING_MAX, conn->link->settings.receive_max_bytes)
                       : conn->link->settings.receive_max_bytes;
    if (size < 4 || size > most) {
        refuse_size(conn, size);
        return false;
    }
    if (conn->first != NULL)
        conn->round_trip_ms = krc_sooner(conn->round_trip_ms, now(conn) - conn->first->sent_at_ms);
    conn->frame = krc_frame_take(conn->link->frames, (size_t)size);
    conn->frame_len = 0;
    conn->began_ms = now(conn);
    if (conn->frame == NULL)
        fail(conn, KRC_E_NOMEM, false, "out of memory for a response");
    return conn->frame != NULL;
}

void krc_conn_space(struct krc_conn *conn, uint8_t **bytes, size_t *len)
{
    if (conn->frame == NULL) {
        *bytes = conn->prefix + conn->prefix_len;
        *len = sizeof conn->prefix - conn->prefix_len;
    } else {
        *bytes = conn->frame->chunk.data + conn->frame_len;
        *len = conn->frame->chunk.len - conn->frame_len;
    }
}

static void handle_response(struct krc_conn *conn, struct krc_inflight *sent,
                            struct krc_frame *frame)
{
    max_align_t response[KRC_RESPONSE_MAX / sizeof(max_align_t)];
    krc_error error;
    int rc = krc_conn_read_response(conn, sent, frame, response, &error);
    if (rc < 0) {
        fail(conn, rc, conn->state == KRC_CONN_GREETING,
             "cannot read the response to %s (version %d): %.150s", sent->api->name, sent->version,
             error.message);
        sent->answer(sent->arg, &(struct krc_response){
                                    .rc = rc, .why = conn->error, .version = sent->version});
        return;
    }
    if (conn->state == KRC_CONN_READY) {
        conn->used_at_ms = now(conn);
        conn->link->answers++;
        conn->failures = 0;
        conn->error[0] = '\0';
        if (!conn->is_server)
            conn->link->lost[0] = '\0';
    }
    sent->answer(sent->arg, &(struct krc_response){.rc = KRC_OK,
                                                   .version = sent->version,
                                                   .is_mock = conn->is_mock,
                                                   .sent_at_ms = sent->sent_at_ms,
                                                   .began_ms = conn->began_ms,
                                                   .node = conn->node,
                                                   .response = response,
                                                   .frame = frame});
}

static void take_frame(struct krc_conn *conn)
{
    struct krc_frame *frame = conn->frame;
    conn->frame = NULL;
    conn->prefix_len = 0;
    struct krc_inflight *sent = krc_conn_take_answered(conn, frame);
    if (sent == NULL)
        fail(conn, KRC_E_CORRUPT, conn->state == KRC_CONN_GREETING,
             "a response does not match the oldest request");
    else
        handle_response(conn, sent, frame);
    free(sent);
    krc_frame_drop(frame);
}

void krc_conn_received(struct krc_conn *conn, size_t len)
{
    conn->heard_ms = now(conn);
    krc_conn_extend_deadlines(conn, len);
    if (conn->frame == NULL) {
        conn->prefix_len += len;
        if (conn->prefix_len < sizeof conn->prefix || !begin_frame(conn))
            return;
        len = 0;
    }
    conn->frame_len += len;
    if (conn->frame_len == conn->frame->chunk.len)
        take_frame(conn);
}

/* ---- Time ----------------------------------------------------------------------------------- */

void krc_conn_tick(struct krc_conn *conn)
{
    KRC_CHECK(krc_conn_check(conn));
    if (conn->deadline_ms <= now(conn) && conn->state == KRC_CONN_AUTHENTICATING)
        krc_conn_failed(conn, false, "no %s within request.timeout.ms",
                        krc_sasl_credential(conn->link->settings.sasl->mechanism));
    else if (conn->deadline_ms <= now(conn))
        krc_conn_failed(conn, false, "not connected within socket.connection.setup.timeout.ms");
    else if (conn->first != NULL && conn->first->deadline_ms <= now(conn))
        fail(conn, KRC_E_IO, false, "no response to %s within request.timeout.ms",
             conn->first->api->name);
    else if (conn->state == KRC_CONN_READY && conn->first == NULL &&
             krc_conn_idle_end_ms(conn) <= now(conn))
        krc_conn_close(conn, "idle");
    else if (conn->state == KRC_CONN_READY && conn->first == NULL &&
             conn->session_ends_ms <= now(conn))
        authenticate(conn);
}
