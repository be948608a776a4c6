/*
 * Decides whether a broker belongs to the cluster.  A cluster may advertise an address at which
 * another cluster listens.  That happens with tunnels and containers: the bootstrap server says
 * "localhost:9092", and means its own host.
 *
 * The cluster is the one that the first bootstrap server to respond belongs to.  Any later
 * connection carries no request until its broker has named that cluster, in a Metadata response
 * without topics.  Further connections to a broker need no such request while the first is open.
 *
 * Another id may also mean that the address is outdated, or that the whole cluster was replaced.  So
 * krc closes all connections, and asks that bootstrap server again:
 *
 *   the bootstrap server                                  result
 *   has the old id, and advertises the address            the client fails for good
 *   has the old id, and no longer advertises the address  the client continues
 *   has a new id                                          the client continues in the new cluster,
 *                                                         unless it has an end, or
 *                                                         settings.only_cluster
 *   does not respond                                      the client fails for good
 *
 * A broker that names no cluster is accepted.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_CLUSTER_IDS_H
#define KRC_KAFKA_CLUSTER_METADATA_CLUSTER_IDS_H

#include "kafka/cluster/broker/node.h"

struct krc_cluster_ids {
    enum {
        KRC_IDS_AGREE,
        KRC_IDS_DOUBTED,  /* a broker has named another cluster, and `informant` is being asked */
        KRC_IDS_DIFFER,   /* an address leads to another cluster */
        KRC_IDS_UNWANTED, /* the cluster is not the one in which the client must stay */
    } state;
    char id[64];     /* the cluster's id; "": unknown */
    char first[64];  /* the id of the client's first cluster */
    char wanted[64]; /* the id of the cluster in which it must stay */
    /* Either of these makes the client stay in its present cluster.  The owner sets them. */
    bool has_end, is_catching_up;
    bool has_old_topics; /* the topics' metadata still describes an earlier cluster */
    struct krc_node
        *informant; /* the bootstrap server that has named it; NULL: none has responded */
    /* The broker that has named another cluster. */
    struct {
        char id[64], host[256];
        int32_t port;
        int64_t deadline_ms; /* for the informant's response; 0: the connections are still open */
    } stranger;
};

/* Judges the id in a Metadata response.  Returns whether the response may be used. */
bool krc_cluster_ids_accept(struct krc_cluster_ids *ids, const struct krc_response *answer);

/* Sets settings.only_cluster of a running client, which fails at once if it is in another cluster. */
void krc_cluster_ids_confine(struct krc_cluster_ids *ids, struct krc_link *link, const char *id);

/* Identifies the brokers of new connections, and settles a doubt.  Call it before anything else is
 * sent.  `awaits_metadata`: a Metadata request is in flight.  Returns when to call again. */
int64_t krc_cluster_ids_tick(struct krc_cluster_ids *ids, struct krc_nodes *nodes,
                             bool awaits_metadata);

static inline bool krc_cluster_ids_have_failed(const struct krc_cluster_ids *ids)
{
    return ids->state > KRC_IDS_DOUBTED;
}

/* Returns KRC_E_MISMATCH, with the reason why the client has failed. */
int krc_cluster_ids_explain(const struct krc_cluster_ids *ids, const struct krc_link *link,
                            krc_error *error);

#endif
