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
    KRC_FOR_GROUP, /* a broker may delay the answer to JoinGroup for minutes */
    KRC_PURPOSES
};

enum { KRC_EXTRA_CONNS_MOST = 31, KRC_NODE_CONNS = KRC_PURPOSES + KRC_EXTRA_CONNS_MOST };

struct krc_nodes;

struct krc_node {
    struct krc_nodes *nodes;
    int32_t id; /* -1: a bootstrap server */
    char *host; /* printable; an invalid one is never connected to */
    int32_t port;
    char *rack;                             /* NULL: none */
    bool known;                             /* listed in the newest metadata */
    struct krc_conn *conns[KRC_NODE_CONNS]; /* by purpose, then the extra ones; NULL: never used */
    bool is_server;                         /* a bootstrap server */
    struct krc_stall stall;                 /* of its connections */
    int64_t metadata_ms;                    /* when its newest metadata was requested; 0: never */
    int refusals;                           /* of extra connections */
    int64_t refuses_to_ms;                  /* until when none is opened */
};

/* Large clusters have many brokers that we never use, so whatever runs often loops over
 * connections, not over brokers. */
struct krc_nodes {
    struct krc_link *link;
    struct krc_node **list; /* brokers */
    size_t count;
    struct krc_index by_id;
    struct krc_node **servers; /* bootstrap servers */
    size_t server_count;
    struct krc_conn *conns, **last_conn; /* of brokers and servers, oldest first */
    int64_t wake_ms;                     /* when to retry after running out of memory */
    struct krc_stall stall;              /* of link->lost */
    bool noted_bad_address;              /* reported an invalid broker address */
};

void krc_nodes_init(struct krc_nodes *nodes, struct krc_link *link);

/* Adds a bootstrap server, used when no broker is known. */
int krc_nodes_add_server(struct krc_nodes *nodes, const char *host, int32_t port,
                         krc_error *error) KRC_MUST_USE;

/* Closes all connections, and frees brokers and servers. */
void krc_nodes_close(struct krc_nodes *nodes);

/* Calls krc_conn_tick for all connections; when to do so next. */
void krc_nodes_tick(struct krc_nodes *nodes);
int64_t krc_nodes_next_ms(const struct krc_nodes *nodes);

/* Reports the errors of brokers, or of bootstrap servers while no broker is known. */
void krc_nodes_look(struct krc_nodes *nodes, struct krc_look *look);

/* "HOST:PORT", "[HOST]:PORT" */
void krc_node_name(const struct krc_node *node, char *text, size_t size);

/* NULL: unknown. */
struct krc_node *krc_node_find(const struct krc_nodes *nodes, int32_t id);

/* Adds a broker or updates its address, then reconnecting.  NULL: out of memory. */
struct krc_node *krc_node_learn(struct krc_nodes *nodes, int32_t id, struct krc_bytes host,
                                int32_t port, struct krc_bytes rack);

/* Removes brokers that the newest metadata does not list. */
void krc_nodes_sweep(struct krc_nodes *nodes);

/* A connection that can be used now; else NULL, and it is being connected. */
struct krc_conn *krc_node_conn(struct krc_node *node, enum krc_purpose purpose);

/* The same for the first fetch, which does not wait for its connection if the one for requests is
 * idle: the two change places. */
struct krc_conn *krc_node_first_fetch_conn(struct krc_node *node);

/*
 * Like krc_node_conn, for the extra connection with this index.  Those only add throughput on a long
 * link, so their failures are not reported, and each closes when it is not wanted for a few seconds.
 *
 * A broker may limit its connections.  So if any fails while extra ones are open, it counts as
 * refusing them for a minute, and for longer each time.  They then close after their last answer.
 */
struct krc_conn *krc_node_extra_conn(struct krc_node *node, int index);

static inline bool krc_node_refuses_extras(const struct krc_node *node)
{
    return node->nodes->link->now_ms < node->refuses_to_ms;
}

/* Whether a connection that is not for records is overdue; and closes such connections. */
bool krc_node_is_overdue(const struct krc_node *node);
void krc_node_give_up(struct krc_node *node, const char *why);

/* The shortest round trip on its connections; INT64_MAX: unknown. */
int64_t krc_node_round_trip_ms(const struct krc_node *node);

/* Connects for fetching for the first time. */
void krc_node_approach(struct krc_node *node);

/* Whether the connection for fetching failed and is in backoff. */
bool krc_node_is_out_of_reach(const struct krc_node *node);

/* The same, to any broker, or to a bootstrap server while no broker is known. */
struct krc_conn *krc_any_conn(struct krc_nodes *nodes);

/* The same, when another broker is slow to answer: only a connection that is not overdue itself. */
struct krc_conn *krc_another_conn(struct krc_nodes *nodes);

/* Removes all brokers, to start again from the bootstrap servers. */
void krc_nodes_forget(struct krc_nodes *nodes, const char *why);

#endif
