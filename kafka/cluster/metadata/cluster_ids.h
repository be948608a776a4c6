/*
 * Notices when a cluster advertises an address at which another cluster listens.  That happens with
 * tunnels and containers: the bootstrap server says "localhost:9092", and means its own host.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_CLUSTER_IDS_H
#define KRC_KAFKA_CLUSTER_METADATA_CLUSTER_IDS_H

#include "kafka/cluster/broker/node.h"

struct krc_cluster_ids {
    char expected[64];  /* the id that a bootstrap server has reported last; "": unknown */
    char mismatch[460]; /* describes the first broker that has reported another id; "": none has */
};

/* Records the id in a node's Metadata response.  The first mismatch is reported as a note. */
void krc_cluster_ids_take(struct krc_cluster_ids *ids, struct krc_node *node, struct krc_bytes id);

/* Asks the broker of a ready connection for its cluster id, unless that is known.  Returns whether
 * its response is still awaited. */
bool krc_cluster_ids_ask(struct krc_cluster_ids *ids, struct krc_conn *conn);

#endif
