/* Compares the cluster ids of brokers with that of the bootstrap servers. */
#include "kafka/cluster/metadata/cluster_ids.h"

#include <stdio.h>
#include <string.h>

#include "kafka/protocol/metadata.h"

static bool has_bootstrap_address(const struct krc_node *node)
{
    for (size_t i = 0; i < node->nodes->server_count; i++) {
        const struct krc_node *server = node->nodes->servers[i];
        if (server->port == node->port && strcmp(server->host, node->host) == 0)
            return true;
    }
    return false;
}

void krc_cluster_ids_take(struct krc_cluster_ids *ids, struct krc_node *node, struct krc_bytes id)
{
    char found[sizeof ids->expected];
    node->is_identified = true;
    if (id.len == 0)
        return;
    snprintf(found, sizeof found, "%.*s", (int)id.len, (const char *)id.data);
    if (strcmp(found, ids->expected) == 0)
        return;
    if (ids->expected[0] == '\0' || has_bootstrap_address(node)) {
        /* The user has named this address, so a cluster that has moved in there is the right one. */
        memcpy(ids->expected, found, sizeof found);
        ids->mismatch[0] = '\0';
    } else if (ids->mismatch[0] == '\0') {
        snprintf(ids->mismatch, sizeof ids->mismatch,
                 "bootstrap.servers is cluster \"%s\", but its broker's address %.100s:%d leads to "
                 "cluster \"%s\", so reads and commits would go there: correct "
                 "advertised.listeners, or the tunnel to that address",
                 ids->expected, node->host, (int)node->port, found);
        krc_note(node->nodes->link, KRC_KIND_OTHER_CLUSTER, "", ids->mismatch);
    }
}

static void take_identity(void *ids, const struct krc_response *answer)
{
    const struct krc_metadata_response *response = answer->response;
    if (answer->rc >= 0)
        krc_cluster_ids_take(ids, answer->node, response->cluster_id);
}

/* A connection with requests in flight is not asked, so each one has at most one such question. */
bool krc_cluster_ids_ask(struct krc_cluster_ids *ids, struct krc_conn *conn)
{
    struct krc_metadata_request no_topics = {0};
    krc_error ignored;
    if (conn->node->is_identified || has_bootstrap_address(conn->node))
        return false;
    return conn->in_flight > 0 ||
           krc_conn_send(conn, &krc_metadata_api, krc_conn_version(conn, &krc_metadata_api),
                         &no_topics, 0, take_identity, ids, &ignored) >= 0;
}
