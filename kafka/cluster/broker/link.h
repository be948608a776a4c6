/*
 * The state that all connections to a cluster share: settings, the driver, the clock, random
 * numbers, and memory for requests and responses.  The link knows nothing about topics, groups or
 * fetching.
 */
#ifndef KRC_KAFKA_CLUSTER_BROKER_LINK_H
#define KRC_KAFKA_CLUSTER_BROKER_LINK_H

#include "base/trace.h"
#include "kafka/cluster/broker/frame.h"
#include "kafka/protocol/api.h"

struct krc_address;

enum krc_address_family { KRC_ANY_FAMILY, KRC_IPV4, KRC_IPV6 };
struct krc_conn;
struct krc_conn_trace_ops;
struct krc_sasl_settings;

/* The properties of the same names (docs/reference/properties.md); times are in milliseconds. */
struct krc_cluster_settings {
    enum krc_address_family address_family; /* for resolving host names */
    const char *client_id, *rack, *group;
    /* If not NULL, metadata with another cluster id is refused.  "" stands for the first id. */
    const char *only_cluster;
    const char *only_cluster_advice; /* the end of that error's message; NULL: the usual one */
    bool read_committed;
    bool auto_create_topics;
    bool rebootstrap; /* metadata.recovery.strategy */
    int32_t fetch_max_wait_ms, fetch_min_bytes, fetch_max_bytes, partition_max_bytes;
    int fetch_connections_max;
    int64_t buffered_max_bytes, receive_max_bytes;
    int64_t request_timeout_ms, transaction_stuck_ms;
    int64_t connect_timeout_ms, connect_timeout_max_ms;
    int64_t reconnect_backoff_ms, reconnect_backoff_max_ms;
    int64_t retry_backoff_ms, retry_backoff_max_ms;
    int64_t metadata_max_age_ms, rebootstrap_trigger_ms, idle_close_ms;
    /* With this many partitions, idle fetches wait longer (fetch_wait_ms in
     * kafka/cluster/fetch/request.c).  No property sets this field. */
    size_t many_partitions;
    /* Not a property: how far fetch_max_bytes may grow for many partitions; 0: it never grows. */
    int32_t fetch_grown_bytes;
    bool fetches_ahead;   /* work.between.polls */
    bool partition_grows; /* not a property: partition_max_bytes may grow */
    /* Not a property: how many partitions to request in addition to the number that fills a
     * response; at least 1. */
    size_t spare_partitions;
    const struct krc_sasl_settings *sasl; /* NULL if SASL is not used */
};

/* The I/O operations that the driver implements.  `resolve` and `connect` may report their result
 * before they return; `send` and `close` never do. */
struct krc_io_ops {
    /* Reports its result with krc_conn_resolved or krc_conn_failed. */
    void (*resolve)(void *io, struct krc_conn *conn);
    void (*connect)(void *io, struct krc_conn *conn, const struct krc_address *address);
    /* Sends bytes.  The driver copies them, so the caller may reuse its buffer. */
    void (*send)(void *io, struct krc_conn *conn, const uint8_t *bytes, size_t len);
    /* After this call, the driver must report no more events of the connection. */
    void (*close)(void *io, struct krc_conn *conn);
    /* Obtains a SASL credential, and then calls krc_conn_token or krc_conn_failed. */
    void (*token)(void *io, struct krc_conn *conn);
    /* Tells the driver that a broker refused the credential with this id. */
    void (*refused)(void *io, uint64_t id);
};

struct krc_link {
    struct krc_cluster_settings settings;
    const struct krc_io_ops *io;
    void *io_arg;
    krc_noted_fn *note; /* receives the messages of krc_note; may be NULL */
    void *note_arg;
    struct krc_tracer tracer;
    const struct krc_conn_trace_ops *trace_ops; /* NULL: nothing is traced */

    int64_t now_ms;        /* the driver's clock, which never goes back */
    int64_t utc_offset_ms; /* the time of day minus now_ms */
    uint64_t random;

    struct krc_frames *frames;
    struct krc_arena arena; /* the arrays of a request while it is built */
    struct krc_buffer out;  /* a request while it is written */

    uint64_t answers;      /* counts responses to requests other than ApiVersions and SASL */
    uint64_t attempts;     /* counts connection attempts */
    uint64_t failures;     /* counts connections that failed */
    bool has_auth_failure; /* krc_cluster_auth_failed may have something to return */
    /* The total number of partitions that a group has assigned to this client, for the metrics. */
    uint64_t assignments;
    char lost[500]; /* the last errors of removed brokers; "" once a broker responds */
};

int krc_link_open(struct krc_link *link, const struct krc_cluster_settings *settings,
                  const struct krc_io_ops *io, void *io_arg, uint64_t seed,
                  krc_error *error) KRC_MUST_USE;
void krc_link_close(struct krc_link *link);

uint64_t krc_random(struct krc_link *link);

/* Reports something that the user should know.  `topic` is "" if the note is not about a topic. */
void krc_note(const struct krc_link *link, enum krc_kind kind, const char *topic, const char *text);

static inline int64_t krc_sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

#endif
