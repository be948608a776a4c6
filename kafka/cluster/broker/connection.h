/*
 * The state machine of a connection to a broker.  It does no I/O: the driver supplies received
 * bytes and the time, and the connection encodes requests and decodes responses.
 *
 *   state           event             next state      action
 *   CLOSED          wanted            RESOLVING       resolves the host name
 *   RESOLVING       addresses         CONNECTING      connects to the first address
 *   CONNECTING      connected         GREETING        sends ApiVersions, after any TLS handshake
 *   CONNECTING      failure, timeout  CONNECTING      tries the next address, or goes to CLOSED
 *   GREETING        response          IDENTIFYING     API versions are known
 *   GREETING        response          AUTHENTICATING  the same, with SASL: sasl.h
 *   GREETING        UNSUPPORTED       GREETING        repeats ApiVersions with a lower version
 *   GREETING        failure, timeout  CONNECTING      tries the next address, or goes to CLOSED
 *   AUTHENTICATING  done              IDENTIFYING     or READY, if it was READY before
 *   IDENTIFYING     admitted          READY           see metadata/cluster_ids.h
 *   READY           session ends      AUTHENTICATING  when no request is in flight
 *   AUTHENTICATING  refused           CLOSED          an error, unless it was READY before, or
 *                                                     its credential came from a cache
 *   any             failure, timeout  CLOSED          requests are lost; reconnects when wanted
 */
#ifndef KRC_KAFKA_CLUSTER_BROKER_CONNECTION_H
#define KRC_KAFKA_CLUSTER_BROKER_CONNECTION_H

#include "kafka/cluster/broker/link.h"
#include "kafka/cluster/broker/sasl.h"
#include "kafka/security/credential.h"

struct krc_node;

enum krc_conn_state {
    KRC_CONN_CLOSED,
    KRC_CONN_RESOLVING,
    KRC_CONN_CONNECTING,
    KRC_CONN_GREETING,
    KRC_CONN_AUTHENTICATING,
    KRC_CONN_IDENTIFYING,
    KRC_CONN_READY,
};

/* A struct sockaddr of the system. */
struct krc_address {
    uint8_t bytes[128];
    size_t len;
};

enum {
    KRC_ADDRESSES_MAX = 16,
    KRC_CONN_PATIENCE_MS = 2000 /* how long to wait before also trying another broker */
};

/* The response to a request, or the reason why no response has arrived. */
struct krc_response {
    int rc; /* KRC_OK, or an error that `why` explains */
    const char *why;
    int32_t size; /* with KRC_E_TOO_LARGE, the size of the response */
    size_t came;  /* with KRC_E_IO, how many bytes of the response arrived */
    int16_t version;
    bool is_mock;          /* on success, whether the broker is librdkafka's mock */
    int64_t sent_at_ms;    /* on success, when the request was sent */
    struct krc_node *node; /* on success, the broker that has responded */
    int64_t began_ms;      /* on success, when the response began to arrive */
    /* The API's decoded response struct, which points into `frame`.  It is valid during the
     * callback. */
    void *response;
    struct krc_frame *frame; /* the received bytes; the callback may keep a reference */
};
typedef void krc_response_fn(void *arg, const struct krc_response *answer);

struct krc_inflight {
    struct krc_inflight *next;
    const struct krc_api *api;
    int16_t version;
    int64_t sent_at_ms;
    int32_t correlation_id;
    int64_t overdue_ms, deadline_ms;
    krc_response_fn *answer;
    void *arg;
};

/* Totals for statistics, as in struct krc_broker_traffic.  No decision depends on them. */
struct krc_conn_traffic {
    int64_t connects, failures, requests, responses, sent_bytes, received_bytes;
    int64_t response_ms, throttles, throttle_ms;
};

struct krc_conn {
    struct krc_link *link;
    struct krc_node *node;
    bool is_server; /* the node is a bootstrap server */
    int purpose;    /* the index in node->conns: an enum krc_purpose, or higher if is_extra */
    bool is_extra;  /* an additional fetch connection (krc_node_extra_conn) */
    struct krc_conn *next, **back; /* in the list of all connections */
    const char *host;              /* the node's host name */
    int32_t port;
    bool has_address; /* host and port are valid */
    enum krc_conn_state state;
    void *io; /* the driver's state for this connection; NULL while closed */

    /* The host's resolved addresses in the states CONNECTING and GREETING, and otherwise NULL. */
    struct krc_address *addresses;
    size_t address_count, address_at;
    /* Whether an earlier entry of `addresses` failed during the ApiVersions exchange.  If so,
     * `error` describes the failure. */
    enum { KRC_NONE_GREETED, KRC_GREETING_FAILED, KRC_GREETING_REFUSED } earlier_address;
    uint64_t attempt;   /* the number of this connection in the trace */
    int64_t attempt_ms; /* when this connection attempt began */
    /* The versions that the broker supports of each API.  `lowest` is -1 for an unsupported API. */
    struct krc_api_range versions[KRC_API_COUNT];
    bool is_mock; /* the broker is librdkafka's mock (kafka/protocol/mock_cluster.h) */

    struct krc_inflight *first, **last; /* requests without a response, oldest first */
    int in_flight;
    int32_t next_correlation_id;

    uint8_t prefix[4]; /* the size of the response being received */
    size_t prefix_len;
    struct krc_frame *frame; /* the response being received; NULL until its size is known */
    size_t frame_len;        /* how many bytes of `frame` have arrived */
    int64_t began_ms;        /* when the first byte of `frame` arrived */
    int64_t heard_ms;        /* when bytes last arrived */
    int64_t uploaded_ms;     /* when a large request was last seen to advance */
    int64_t round_trip_ms;   /* the shortest wait for a response to begin; INT64_MAX: unknown */

    struct krc_sasl_exchange sasl; /* used in the state AUTHENTICATING */
    uint64_t credential_id; /* the id of the krc_credential that is being used to authenticate */
    bool is_credential_reused;
    int64_t session_ends_ms; /* when to authenticate again; INT64_MAX: never */
    int unanswered;          /* consecutive connections that ended before a response began */

    int64_t overdue_ms;     /* the time from which the connection attempt counts as slow */
    int64_t deadline_ms;    /* the deadline for connecting, or for obtaining a token */
    int64_t retry_at_ms;    /* the earliest time at which a closed connection reconnects */
    int failures;           /* the number of failures since the last response */
    uint64_t link_failures; /* link->failures when this connection last became ready */
    int32_t refused_size;   /* the size of a response that exceeded the limit */
    size_t truncated_at;    /* how many bytes of a truncated response had arrived */
    bool refused; /* the last failure will repeat: connection refused, or not a Kafka broker */
    /* The connection failed while it was not idle.  node.c clears the flag when it has noticed. */
    bool failed_in_use;
    bool auth_failed;           /* the authentication of the client or of the broker has failed */
    bool auth_failure_reported; /* krc_cluster_auth_failed has returned this failure */
    int64_t throttled_to_ms;
    int64_t used_at_ms, wanted_ms;
    struct krc_conn_traffic traffic;
    bool was_reached; /* a connection to this address has succeeded at least once */
    char error[400];  /* describes the last failure; "" after an answered request */
};

extern const char krc_no_address[]; /* the error text for an invalid address */

/* Returns the invariant that is violated, or NULL if all invariants hold (base/check.h). */
const char *krc_conn_check(const struct krc_conn *conn);

/* Sets the address and resets everything else. */
void krc_conn_init(struct krc_conn *conn, const char *host, int32_t port);

/* Starts to connect, unless the connection is already open, is being opened, or is in backoff. */
void krc_conn_want(struct krc_conn *conn);

/* Makes a connection READY, once its broker is known to belong to the cluster. */
void krc_conn_admit(struct krc_conn *conn);

/* Returns whether a request may be sent now. */
bool krc_conn_usable(const struct krc_conn *conn);

/* Returns whether connecting, or the oldest request, is taking longer than usual.  We keep waiting,
 * but may also try another broker. */
bool krc_conn_is_overdue(const struct krc_conn *conn);

/* Returns the API version to use; -1: no common version. */
int16_t krc_conn_version(const struct krc_conn *conn, const struct krc_api *api);

/* Sends a request; `answer` is called exactly once, later.  `wait_ms`: how long the broker may
 * delay the response, in addition to request.timeout.ms. */
int krc_conn_send(struct krc_conn *conn, const struct krc_api *api, int16_t version,
                  const void *request, int32_t wait_ms, krc_response_fn *answer, void *arg,
                  krc_error *error) KRC_MUST_USE;

/* Closes the connection without counting a failure.  Requests in flight are reported as lost. */
void krc_conn_close(struct krc_conn *conn, const char *why);

/* Handles timeouts, idle connections and expiring sessions. */
void krc_conn_tick(struct krc_conn *conn);

/* Returns when the connection will be closed as idle, unless a request is sent before then. */
int64_t krc_conn_idle_end_ms(const struct krc_conn *conn);

/* Returns when to call krc_conn_tick next. */
int64_t krc_conn_deadline(const struct krc_conn *conn);

/* ---- For the driver ------------------------------------------------------------------------ */

void krc_conn_resolved(struct krc_conn *conn, const struct krc_address *addresses, size_t count);
void krc_conn_connected(struct krc_conn *conn);

/* Reports that the connection has failed.  `refused` means that a retry will fail in the same
 * way. */
void krc_conn_failed(struct krc_conn *conn, bool refused, const char *format, ...) KRC_PRINTF(3, 4);

/* Provides the buffer to receive into.  A `*len` of 0 means that the connection has failed. */
void krc_conn_space(struct krc_conn *conn, uint8_t **bytes, size_t *len);
void krc_conn_received(struct krc_conn *conn, size_t len);

/* Reports that the peer has accepted `len` more request bytes.  Only large requests need this
 * call. */
void krc_conn_uploaded(struct krc_conn *conn, size_t len);

/* Returns whether a response has arrived in part. */
bool krc_conn_has_partial_response(const struct krc_conn *conn);

/* Like krc_conn_failed, for failed authentication, ours or the broker's: retrying would not
 * help, and might lock an account. */
void krc_conn_auth_failed(struct krc_conn *conn, int rc, const char *format, ...) KRC_PRINTF(3, 4);

/* Returns whether the connection is waiting for a credential requested with krc_io_ops.token. */
bool krc_conn_wants_token(const struct krc_conn *conn);

/* Provides the requested credential.  The caller still frees it. */
void krc_conn_token(struct krc_conn *conn, struct krc_credential *credential);

/* ---- connection_requests.c, for connection.c ------------------------------------------------ */

/* Fails all requests in flight with this error. */
void krc_conn_lose_requests(struct krc_conn *conn, int rc, const char *why);

/* Removes and returns the oldest request, because brokers respond in order.  NULL: the frame is not
 * the response to that request. */
struct krc_inflight *krc_conn_take_answered(struct krc_conn *conn, const struct krc_frame *frame);

/* Reads the frame into the API's struct, and obeys its throttle time. */
int krc_conn_read_response(struct krc_conn *conn, const struct krc_inflight *sent,
                           struct krc_frame *frame, void *response, krc_error *error) KRC_MUST_USE;

/* Extends the deadlines of the requests in flight after `len` bytes were transferred. */
void krc_conn_extend_deadlines(struct krc_conn *conn, size_t len);

/* ---- The trace ------------------------------------------------------------------------------ */

/* Tracing is called through this table, so that kafka/cluster/trace/ is linked only into programs
 * that use it. */
struct krc_conn_trace_ops {
    void (*event)(const struct krc_conn *conn, unsigned categories, const char *format, ...)
        KRC_PRINTF(3, 4);
    void (*failure)(const struct krc_conn *conn, int rc, const char *why);
    void (*request)(const struct krc_conn *conn, const struct krc_inflight *sent, const void *body);
    void (*response)(const struct krc_conn *conn, const struct krc_inflight *sent, const void *body,
                     size_t size, struct krc_response_status status);
    void (*loss)(const struct krc_conn *conn, const struct krc_inflight *sent);
};

/* Calls a function of struct krc_conn_trace_ops.  Without a trace, the other arguments are not
 * evaluated. */
#define KRC_TRACE_CONN(conn, function, ...)                                                 \
    ((conn)->link->trace_ops != NULL ? (conn)->link->trace_ops->function(conn, __VA_ARGS__) \
                                     : (void)0)

#endif
