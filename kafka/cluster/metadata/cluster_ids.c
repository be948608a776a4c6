/* Compares the cluster id of each broker with that of a bootstrap server. */
#include "kafka/cluster/metadata/cluster_ids.h"

#include <stdio.h>
#include <string.h>

#include "kafka/protocol/metadata.h"

enum { INFORMANT_WAIT_MS = 5000 };

/* ---- Judging a response ---------------------------------------------------------------------- */

/* A broker may have taken over the connection of the bootstrap server that has its address. */
static struct krc_node *server_at(const struct krc_node *node)
{
    for (size_t i = 0; i < node->nodes->server_count; i++) {
        struct krc_node *server = node->nodes->servers[i];
        if (server->port == node->port && strcmp(server->host, node->host) == 0)
            return server;
    }
    return NULL;
}

static bool advertises_stranger(const struct krc_cluster_ids *ids,
                                const struct krc_metadata_response *response)
{
    struct krc_wire_rows rows = response->broker_rows;
    for (struct krc_metadata_broker broker; krc_wire_next(&rows, &broker, NULL);)
        if (broker.port == ids->stranger.port && krc_bytes_are(broker.host, ids->stranger.host))
            return true;
    return false;
}

/* The client keeps its id, because the owner may still store offsets of that cluster. */
static void refuse(struct krc_cluster_ids *ids, const char *wanted, const char *found)
{
    snprintf(ids->wanted, sizeof ids->wanted, "%.63s", wanted);
    memcpy(ids->stranger.id, found, sizeof ids->stranger.id);
    ids->state = KRC_IDS_UNWANTED;
}

static void adopt(struct krc_cluster_ids *ids, const struct krc_link *link, const char *id)
{
    char old[sizeof ids->id];
    const char *only = link->settings.only_cluster;
    bool stays = only != NULL || ids->has_end || ids->is_catching_up;
    memcpy(old, ids->id, sizeof old);
    if (only == NULL || *only == '\0')
        only = old;
    if (stays && *only != '\0' && strcmp(only, id) != 0) {
        refuse(ids, only, id);
        return;
    }
    ids->has_old_topics = old[0] != '\0';
    if (old[0] == '\0')
        memcpy(ids->first, id, sizeof ids->first);
    memcpy(ids->id, id, sizeof ids->id);
    ids->state = KRC_IDS_AGREE;
}

void krc_cluster_ids_confine(struct krc_cluster_ids *ids, struct krc_link *link, const char *id)
{
    link->settings.only_cluster = id;
    if (*id != '\0' && ids->id[0] != '\0' && strcmp(id, ids->id) != 0)
        refuse(ids, id, ids->id);
}

static void doubt(struct krc_cluster_ids *ids, const struct krc_node *node, const char *id)
{
    ids->state = KRC_IDS_DOUBTED;
    memcpy(ids->stranger.id, id, sizeof ids->stranger.id);
    snprintf(ids->stranger.host, sizeof ids->stranger.host, "%s", node->host);
    ids->stranger.port = node->port;
    ids->stranger.deadline_ms = 0;
}

bool krc_cluster_ids_accept(struct krc_cluster_ids *ids, const struct krc_response *answer)
{
    const struct krc_metadata_response *response = answer->response;
    struct krc_node *node = answer->node;
    char id[sizeof ids->id] = "";
    if (ids->informant == NULL)
        ids->informant = node->is_server ? node : server_at(node);
    if (ids->state != KRC_IDS_AGREE && (ids->state != KRC_IDS_DOUBTED || node != ids->informant))
        return false;
    if (response->cluster_id.len > 0)
        snprintf(id, sizeof id, "%.*s", (int)response->cluster_id.len,
                 (const char *)response->cluster_id.data);
    if (id[0] == '\0' || strcmp(id, ids->id) == 0) {
        if (ids->state == KRC_IDS_DOUBTED)
            ids->state = advertises_stranger(ids, response) ? KRC_IDS_DIFFER : KRC_IDS_AGREE;
    } else if (ids->id[0] == '\0' || node == ids->informant) {
        adopt(ids, node->nodes->link, id);
    } else {
        doubt(ids, node, id);
    }
    return ids->state == KRC_IDS_AGREE;
}

int krc_cluster_ids_explain(const struct krc_cluster_ids *ids, const struct krc_link *link,
                            krc_error *error)
{
    const char *advice = link->settings.only_cluster_advice;
    if (advice == NULL)
        advice = "nothing was read or changed in that cluster; check where bootstrap.servers "
                 "leads, and start again";
    int rc =
        ids->state == KRC_IDS_UNWANTED
            ? krc_fail(error, KRC_E_MISMATCH,
                       "the run was started with cluster.id \"%s\", and the brokers now have "
                       "\"%s\": %s",
                       ids->wanted, ids->stranger.id, advice)
            : krc_fail(
                  error, KRC_E_MISMATCH,
                  "bootstrap.servers is cluster \"%s\", but its broker's address %s:%d leads to "
                  "cluster \"%s\": correct advertised.listeners, or the tunnel to that address",
                  ids->id, ids->stranger.host, (int)ids->stranger.port, ids->stranger.id);
    return krc_error_set_kind(KRC_KIND_OTHER_CLUSTER, rc, error);
}

/* ---- Asking brokers -------------------------------------------------------------------------- */

/* A response with an error names no cluster.  A bootstrap server gets a request for metadata anyway. */
static void take_identity(void *ids, const struct krc_response *answer)
{
    const struct krc_metadata_response *response = answer->response;
    if (answer->rc < 0 || !krc_cluster_ids_accept(ids, answer))
        return;
    for (int i = 0; i < KRC_NODE_CONNS; i++) {
        struct krc_conn *conn = answer->node->conns[i];
        if (conn == NULL || conn->state != KRC_CONN_IDENTIFYING)
            continue;
        if (response->error_code == 0 || conn->is_server)
            krc_conn_admit(conn);
        else
            krc_conn_failed(conn, false, "%s", krc_kafka_error_text(response->error_code));
    }
}

static void identify(struct krc_cluster_ids *ids, struct krc_conn *conn)
{
    struct krc_metadata_request no_topics = {0};
    krc_error error;
    bool is_known = ids->id[0] == '\0', is_asked = false;
    for (int i = 0; i < KRC_NODE_CONNS; i++) {
        const struct krc_conn *other = conn->node->conns[i];
        is_known |= other != NULL && other->state == KRC_CONN_READY;
        is_asked |= other != NULL && other->state == KRC_CONN_IDENTIFYING && other->in_flight > 0;
    }
    if (is_asked)
        return;
    if (is_known)
        krc_conn_admit(conn);
    else if (krc_conn_send(conn, &krc_metadata_api, krc_conn_version(conn, &krc_metadata_api),
                           &no_topics, 0, take_identity, ids, &error) < 0)
        krc_conn_failed(conn, false, "%s", error.message);
}

static void start_again(struct krc_nodes *nodes, const char *why)
{
    krc_nodes_forget(nodes, why);
    for (struct krc_conn *conn = nodes->conns; conn != NULL; conn = conn->next)
        krc_conn_close(conn, why);
}

/* Returns when the doubt ends. */
static int64_t ask_informant(struct krc_cluster_ids *ids, struct krc_nodes *nodes)
{
    int64_t now_ms = nodes->link->now_ms;
    if (ids->stranger.deadline_ms == 0) {
        ids->stranger.deadline_ms = now_ms + INFORMANT_WAIT_MS;
        start_again(nodes, "a broker belongs to another cluster");
    }
    if (now_ms >= ids->stranger.deadline_ms || ids->informant == NULL) {
        ids->state = KRC_IDS_DIFFER;
        return now_ms + 1; /* wakes the callers that wait */
    }
    (void)krc_node_conn(ids->informant, KRC_FOR_REQUESTS);
    return ids->stranger.deadline_ms;
}

int64_t krc_cluster_ids_tick(struct krc_cluster_ids *ids, struct krc_nodes *nodes,
                             bool awaits_metadata)
{
    int64_t next_ms = ids->state == KRC_IDS_DOUBTED ? ask_informant(ids, nodes) : INT64_MAX;
    bool is_too_early = false;
    for (struct krc_conn *conn = nodes->conns; conn != NULL; conn = conn->next) {
        if (conn->state != KRC_CONN_IDENTIFYING)
            continue;
        if (ids->informant == NULL && !conn->is_server)
            is_too_early = true; /* FindCoordinator has named it before any metadata came */
        else if (ids->state == KRC_IDS_AGREE ||
                 (ids->state == KRC_IDS_DOUBTED && conn->node == ids->informant))
            identify(ids, conn);
    }
    if (is_too_early && !awaits_metadata)
        krc_nodes_forget(nodes, "no bootstrap server has named the cluster yet");
    return next_ms;
}
