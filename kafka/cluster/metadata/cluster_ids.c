/* Compares the cluster ids of brokers with that of the bootstrap servers. */
#include "kafka/cluster/metadata/cluster_ids.h"

#include <stdio.h>
#include <string.h>

#include "kafka/protocol/metadata.h"

enum { ID_FRESH_MS = 2000, ID_DOUBT_MS = 5000 };

static bool has_bootstrap_address(const struct krc_node *node)
{
    for (size_t i = 0; i < node->nodes->server_count; i++) {
        const struct krc_node *server = node->nodes->servers[i];
        if (server->port == node->port && strcmp(server->host, node->host) == 0)
            return true;
    }
    return false;
}

static void confirm_mismatch(struct krc_cluster_ids *ids, struct krc_link *link)
{
    ids->is_fatal = link->settings.address_check == KRC_FAIL_ON_OTHER_CLUSTER;
    if (!ids->is_fatal && !ids->is_reported)
        krc_note(link, KRC_KIND_OTHER_CLUSTER, "", ids->mismatch);
    ids->is_reported = true;
    ids->state = KRC_IDS_DIFFER;
    ids->since_ms = link->now_ms;
}

static void doubt_mismatch(struct krc_cluster_ids *ids, const struct krc_link *link)
{
    ids->state = KRC_IDS_DOUBTED;
    ids->since_ms = link->now_ms;
}

static bool is_id_stale(const struct krc_cluster_ids *ids, const struct krc_link *link)
{
    return link->now_ms - ids->since_ms >= ID_FRESH_MS;
}

void krc_cluster_ids_renew(struct krc_cluster_ids *ids, const struct krc_link *link)
{
    if (ids->state == KRC_IDS_DIFFER && is_id_stale(ids, link))
        doubt_mismatch(ids, link);
}

/* The user has named this address, so a cluster that has moved in there is the right one. */
static void take_bootstrap_id(struct krc_cluster_ids *ids, struct krc_node *server, const char *id)
{
    struct krc_nodes *nodes = server->nodes;
    if (strcmp(id, ids->expected) != 0) {
        *ids = (struct krc_cluster_ids){.state = KRC_IDS_AGREE};
        snprintf(ids->expected, sizeof ids->expected, "%s", id);
        for (size_t i = 0; i < nodes->count; i++)
            nodes->list[i]->is_identified = nodes->list[i] == server;
    }
    ids->since_ms = nodes->link->now_ms;
    if (ids->state == KRC_IDS_DOUBTED)
        confirm_mismatch(ids, nodes->link);
}

void krc_cluster_ids_take(struct krc_cluster_ids *ids, struct krc_node *node, struct krc_bytes id)
{
    char found[sizeof ids->expected];
    bool was_identified = node->is_identified;
    node->is_identified = true;
    if (id.len == 0)
        return;
    snprintf(found, sizeof found, "%.*s", (int)id.len, (const char *)id.data);
    if (ids->expected[0] == '\0' || has_bootstrap_address(node)) {
        take_bootstrap_id(ids, node, found);
    } else if (ids->state == KRC_IDS_AGREE && strcmp(found, ids->expected) != 0) {
        snprintf(ids->mismatch, sizeof ids->mismatch,
                 "bootstrap.servers is cluster \"%s\", but its broker's address %.100s:%d leads to "
                 "cluster \"%s\", so reads and commits would go there: correct "
                 "advertised.listeners, or the tunnel to that address",
                 ids->expected, node->host, (int)node->port, found);
        if (was_identified || is_id_stale(ids, node->nodes->link))
            doubt_mismatch(ids, node->nodes->link);
        else
            confirm_mismatch(ids, node->nodes->link);
    }
}

static void take_identity(void *ids, const struct krc_response *answer)
{
    const struct krc_metadata_response *response = answer->response;
    if (answer->rc >= 0)
        krc_cluster_ids_take(ids, answer->node, response->cluster_id);
}

/* A connection with requests in flight is not asked, so each one has at most one such question. */
static bool ask_identity(struct krc_cluster_ids *ids, struct krc_conn *conn)
{
    struct krc_metadata_request no_topics = {0};
    krc_error ignored;
    return conn->in_flight > 0 ||
           krc_conn_send(conn, &krc_metadata_api, krc_conn_version(conn, &krc_metadata_api),
                         &no_topics, 0, take_identity, ids, &ignored) >= 0;
}

bool krc_cluster_ids_ask(struct krc_cluster_ids *ids, struct krc_conn *conn)
{
    return !conn->node->is_identified && !has_bootstrap_address(conn->node) &&
           ask_identity(ids, conn);
}

int64_t krc_cluster_ids_tick(struct krc_cluster_ids *ids, struct krc_nodes *nodes)
{
    if (ids->state != KRC_IDS_DOUBTED)
        return INT64_MAX;
    if (nodes->link->now_ms >= ids->since_ms + ID_DOUBT_MS) {
        confirm_mismatch(ids, nodes->link);
        return nodes->link->now_ms + 1; /* for the requests that wait for the result */
    }
    for (size_t i = 0; i < nodes->server_count; i++) {
        struct krc_conn *conn = krc_node_conn(nodes->servers[i], KRC_FOR_REQUESTS);
        if (conn != NULL)
            ask_identity(ids, conn);
    }
    return ids->since_ms + ID_DOUBT_MS;
}
