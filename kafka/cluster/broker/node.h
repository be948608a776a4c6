/*
 * Brokers and bootstrap servers, with their connections.
 */
#ifndef KRC_KAFKA_CLUSTER_BROKER_NODE_H
#define KRC_KAFKA_CLUSTER_BROKER_NODE_H

#include "base/index.h"
#include "kafka/cluster/broker/connection.h"
#include "kafka/cluster/broker/stall.h"

enum krc_purpose {
    KRC_FOR_REQUESTS,
    KRC_FOR_FETCHING,
    /* Group requests have their own connection, because a JoinGroup response may take minutes. */
    KRC_FOR_GROUP,
    KRC_PURPOSES
};

enum { KRC_EXTRA_CONNS_MAX = 31, KRC_NODE_CONNS = KRC_PURPOSES + KRC_EXTRA_CONNS_MAX };

struct krc_nodes;

struct krc_node {
    struct krc_nodes *nodes;
    int32_t id; /* -1: a bootstrap server */
    char *host; /* escaped for a terminal; krc never connects to an invalid host */
    int32_t port;
    char *rack; /* NULL if the broker has no rack */
    bool known; /* listed in the newest metadata */
    /* The connections, indexed by enum krc_purpose and followed by the additional fetch
     * connections.  An entry is NULL until its first use. */
    struct krc_conn *conns[KRC_NODE_CONNS];
    bool is_server;         /* the node is a bootstrap server, not a broker */
    struct krc_stall stall; /* when to report the errors of the node's connections */
    /* When the newest metadata from this node was requested, or 0 if never. */
    int64_t metadata_ms;
    int refusals;          /* how often the broker has refused additional fetch connections */
    int64_t refuses_to_ms; /* no extra connection is opened before this time */
};

/* All brokers and bootstrap servers.  Large clusters have many brokers that we never use, so hot
 * paths loop over connections, not over brokers. */
struct krc_nodes {
    struct krc_link *link;
    struct krc_node **list; /* brokers */
    size_t count;
    struct krc_index by_id;
    struct krc_node **servers; /* bootstrap servers */
    size_t server_count;
    /* The connections of all brokers and bootstrap servers, oldest first. */
    struct krc_conn *conns, **last_conn;
    int64_t wake_ms;        /* when to retry after running out of memory */
    struct krc_stall stall; /* when to report the errors in link->lost */
    bool noted_bad_address; /* an invalid broker address was already reported */
};

void krc_nodes_init(struct krc_nodes *nodes, struct krc_link *link);

/* Adds a bootstrap server, used when no broker is known. */
int krc_nodes_add_server(struct krc_nodes *nodes, const char *host, int32_t port,
                         krc_error *error) KRC_MUST_USE;

/* Closes all connections, and frees brokers and servers. */
void krc_nodes_close(struct krc_nodes *nodes);

/* Calls krc_conn_tick for all connections.  krc_nodes_next_ms returns when the next tick is due. */
void krc_nodes_tick(struct krc_nodes *nodes);
int64_t krc_nodes_next_ms(const struct krc_nodes *nodes);

/* Reports the errors of brokers, or of bootstrap servers while no broker is known. */
void krc_nodes_look(struct krc_nodes *nodes, struct krc_stall_scan *scan);

/* Formats the node's address as "HOST:PORT" or "[HOST]:PORT". */
void krc_node_name(const struct krc_node *node, char *text, size_t size);

/* Returns the broker with this id, or NULL if it is unknown. */
struct krc_node *krc_node_find(const struct krc_nodes *nodes, int32_t id);

/* Adds a broker or updates its address.  A new address causes a reconnect.  Returns NULL if out of
 * memory. */
struct krc_node *krc_node_learn(struct krc_nodes *nodes, int32_t id, struct krc_bytes host,
                                int32_t port, struct krc_bytes rack);

/* Removes brokers that the newest metadata does not list. */
void krc_nodes_sweep(struct krc_nodes *nodes);

/* Returns the connection for `purpose` if it is usable now.  Otherwise starts to connect and
 * returns NULL. */
struct krc_conn *krc_node_conn(struct krc_node *node, enum krc_purpose purpose);

/* Like krc_node_conn, for the first fetch.  Instead of waiting for the fetch connection, it swaps
 * that connection with the KRC_FOR_REQUESTS connection if the latter is idle. */
struct krc_conn *krc_node_first_fetch_conn(struct krc_node *node);

/*
 * Like krc_node_conn, for the extra connection with this index.  Extra connections only add
 * throughput on a high-latency link, so their failures are not reported, and each closes after a
 * few seconds without use.
 *
 * A broker may limit its connections.  So if any connection fails while extra ones are open, we
 * assume that the broker refuses extra connections: for a minute at first, and for longer each
 * time.  The open extra connections then close after their last response.
 */
struct krc_conn *krc_node_extra_conn(struct krc_node *node, int index);

static inline bool krc_node_refuses_extras(const struct krc_node *node)
{
    return node->nodes->link->now_ms < node->refuses_to_ms;
}

/* Returns whether a connection is overdue (slow, but not timed out yet), ignoring connections that
 * transfer records.  krc_node_close_overdue closes the overdue connections. */
bool krc_node_is_overdue(const struct krc_node *node);
void krc_node_close_overdue(struct krc_node *node, const char *why);

/* Returns the shortest round trip on the node's connections; INT64_MAX: unknown. */
int64_t krc_node_round_trip_ms(const struct krc_node *node);

/* Starts to open the fetch connection, if the node has never had one. */
void krc_node_open_fetch_conn(struct krc_node *node);

/* Returns whether the connection for fetching failed and is in backoff. */
bool krc_node_is_out_of_reach(const struct krc_node *node);

/* Like krc_node_conn, but for any broker, or for a bootstrap server while no broker is known. */
struct krc_conn *krc_any_conn(struct krc_nodes *nodes);

/* Like krc_any_conn, but never returns an overdue connection.  Use it when a broker is slow to
 * respond. */
struct krc_conn *krc_another_conn(struct krc_nodes *nodes);

/* Removes all brokers, to start again from the bootstrap servers. */
void krc_nodes_forget(struct krc_nodes *nodes, const char *why);

#endif
