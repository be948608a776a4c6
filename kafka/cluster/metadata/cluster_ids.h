/*
 * Notices when a cluster advertises an address at which another cluster listens.  That happens with
 * tunnels and containers: the bootstrap server says "localhost:9092", and means its own host.
 *
 * A broker also reports another id if the whole cluster was replaced.  So a mismatch counts only if a
 * bootstrap server has just confirmed its id, or cannot be asked.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_CLUSTER_IDS_H
#define KRC_KAFKA_CLUSTER_METADATA_CLUSTER_IDS_H

#include "kafka/cluster/broker/node.h"

struct krc_cluster_ids {
    char expected[64];  /* the id that a bootstrap server has reported last; "": unknown */
    char mismatch[460]; /* describes the first broker that has reported another id; "": none has */
    enum { KRC_IDS_AGREE, KRC_IDS_DOUBTED, KRC_IDS_DIFFER } state;
    int64_t since_ms; /* when the doubt began, or else when `expected` was last checked */
    bool is_reported; /* a note has reported the mismatch */
    bool is_fatal;    /* the mismatch is confirmed, with KRC_FAIL_ON_OTHER_CLUSTER */
};

/* Records the id in a node's Metadata response.  A mismatch is fatal, or is noted once. */
void krc_cluster_ids_take(struct krc_cluster_ids *ids, struct krc_node *node, struct krc_bytes id);

/* Asks the broker of a ready connection for its cluster id, unless that is known.  Returns whether
 * its response is still awaited. */
bool krc_cluster_ids_ask(struct krc_cluster_ids *ids, struct krc_conn *conn);

/* Doubts a mismatch again, unless it was confirmed a moment ago. */
void krc_cluster_ids_renew(struct krc_cluster_ids *ids, const struct krc_link *link);

/* Asks the bootstrap servers while a mismatch is doubted; returns when to call again. */
int64_t krc_cluster_ids_tick(struct krc_cluster_ids *ids, struct krc_nodes *nodes);

#endif
