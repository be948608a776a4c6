/*
 * A Kafka cluster as a consumer sees it, without sockets, clocks or threads.  A driver passes bytes
 * and time to it (struct krc_io_ops, kafka/cluster/broker/link.h); tests do so in virtual time.
 *
 *   broker/      brokers and the connections to them.  Fetches and group requests may wait long at
 *                a broker, so each kind has its own connection, and a third serves all other
 *                requests.  A distant broker may get additional fetch connections (fetch/spread.h)
 *   metadata/    topics and partitions, and requests to the broker in charge
 *   fetch/       the partitions that are read
 *   membership/  our membership in a consumer group, and its commits
 *
 * Each part may use the parts listed above it, but no part uses struct krc_cluster.  The cluster
 * owns all the parts; the caller owns requests, queries and commits, and cancels them before it
 * frees them.
 */
#ifndef KRC_KAFKA_CLUSTER_CLUSTER_H
#define KRC_KAFKA_CLUSTER_CLUSTER_H

#include "kafka/cluster/fetch/fetching.h"
#include "kafka/cluster/membership/group_commit.h"
#include "kafka/cluster/metadata/discovery.h"
#include "kafka/cluster/metadata/eligible.h"
#include "kafka/cluster/metadata/metadata.h"
#include "kafka/cluster/metadata/queries.h"
#include "kafka/cluster/metadata/request.h"

/* Schedules the scan of all parts for persistent errors.  The scan runs once a second while there
 * are errors, and otherwise only after something arrives. */
struct krc_stalls {
    int64_t look_ms; /* the earliest time for the next scan */
    bool any;        /* the last scan found errors */
};

struct krc_cluster {
    struct krc_link link;
    struct krc_nodes nodes;
    struct krc_metadata metadata;
    struct krc_coordinators coordinators;
    struct krc_requests requests;
    struct krc_queries queries;
    struct krc_fetching fetching;
    struct krc_membership *member; /* our group membership; NULL: none */
    struct krc_stalls stalls;
    /* The time at which the cluster's owner must run, which limits every wait, or 0 for no
     * limit. */
    int64_t alarm_ms;
    int64_t retry_alarm_ms; /* a second alarm, for when the owner retries what has failed */
    int64_t end_alarm_ms;   /* a third one, while the owner waits for the verdict on its run */
    krc_stats *stats;       /* receives the metrics; may be NULL */
    int64_t counted[KRC_STAT_COUNT]; /* how much this cluster has added to `stats` */
};

/* Initializes the cluster.  The settings, and what they point to, must stay valid.  Bootstrap
 * servers are used when no broker is known. */
int krc_cluster_open(struct krc_cluster *cluster, const struct krc_cluster_settings *settings,
                     const struct krc_io_ops *io, void *io_arg, uint64_t seed,
                     krc_error *error) KRC_MUST_USE;
int krc_cluster_add_server(struct krc_cluster *cluster, const char *host, int32_t port,
                           krc_error *error) KRC_MUST_USE;

/* Closes all connections and frees everything.  Requests in flight get their callbacks during the
 * call, as lost requests, so free the callbacks' arguments afterwards.  No notes are raised. */
void krc_cluster_close(struct krc_cluster *cluster);

/* Does what is due; returns when to call again (INT64_MAX: only when something arrives).  Set
 * cluster->link.now_ms first. */
int64_t krc_cluster_tick(struct krc_cluster *cluster);

/* Records metrics in `stats` from now on, and subtracts this cluster's share from the gauges of the
 * previous `stats`. */
void krc_cluster_set_stats(struct krc_cluster *cluster, krc_stats *stats);

/* Explains in one sentence why there is no progress, with the last error of each broker; "" if
 * there are no errors. */
void krc_cluster_describe(struct krc_cluster *cluster, char *text, size_t size);

/* Returns whether no broker is known, and every bootstrap server refused the connection, or is not
 * a Kafka broker, several times in a row. */
bool krc_cluster_never_reached(const struct krc_cluster *cluster);

/* Returns a connection whose authentication has failed since the last call, or NULL. */
const struct krc_conn *krc_cluster_auth_failed(struct krc_cluster *cluster);

#endif
