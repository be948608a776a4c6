/*
 * Puts the parts of a cluster together, ticks them in order, and collects their errors.
 */
#include "kafka/cluster/cluster.h"

#include <stdio.h>
#include <stdlib.h>

#include "kafka/cluster/fetch/stalled.h"
#include "kafka/cluster/metadata/committed_query.h"
#include "kafka/cluster/metadata/partition_query.h"
#include "kafka/cluster/metadata/records_query.h"

static const struct krc_query_kind *const kinds[KRC_QUERY_TYPES] = {
    [KRC_QUERY_OFFSET] = &krc_list_offsets_kind, [KRC_QUERY_EPOCH_END] = &krc_epoch_end_kind,
    [KRC_QUERY_COMMITTED] = &krc_committed_kind, [KRC_QUERY_CLEANUP] = &krc_cleanup_kind,
    [KRC_QUERY_RECORDS] = &krc_records_kind,
};

int krc_cluster_open(struct krc_cluster *cluster, const struct krc_cluster_settings *settings,
                     const struct krc_io_ops *io, void *io_arg, uint64_t seed, krc_error *error)
{
    struct krc_link *link = &cluster->link;
    struct krc_nodes *nodes = &cluster->nodes;
    struct krc_metadata *metadata = &cluster->metadata;
    *cluster = (struct krc_cluster){
        .metadata = {.link = link, .nodes = nodes, .unanswered_since_ms = -1, .refresh = true},
        .coordinators = {.link = link, .nodes = nodes},
        .requests = {.link = link,
                     .nodes = nodes,
                     .metadata = metadata,
                     .coordinators = &cluster->coordinators},
        .queries = {.link = link,
                    .nodes = nodes,
                    .metadata = metadata,
                    .coordinators = &cluster->coordinators,
                    .kinds = kinds,
                    .transactions.requests = &cluster->requests},
    };
    KRC_TRY(krc_link_open(link, settings, io, io_arg, seed, error));
    krc_nodes_init(nodes, link);
    krc_fetching_open(&cluster->fetching, link, nodes, metadata, &cluster->queries);
    return KRC_OK;
}

int krc_cluster_add_server(struct krc_cluster *cluster, const char *host, int32_t port,
                           krc_error *error)
{
    return krc_nodes_add_server(&cluster->nodes, host, port, error);
}

void krc_cluster_close(struct krc_cluster *cluster)
{
    cluster->link.note = NULL; /* do not report the requests that closing aborts */
    krc_cluster_set_stats(cluster, NULL);
    if (cluster->member != NULL)
        cluster->member->ops->close(&cluster->member);
    while (cluster->fetching.list != NULL)
        krc_fetch_close(cluster->fetching.list);
    krc_txn_lookups_free(&cluster->queries.transactions);
    krc_nodes_close(&cluster->nodes);
    krc_fetching_close(&cluster->fetching);
    /* Free the coordinators only after the connections, because requests in flight refer to
     * them. */
    krc_coordinators_free(&cluster->coordinators);
    krc_topics_free(&cluster->metadata);
    krc_link_close(&cluster->link);
}

/* ---- Error reporting ------------------------------------------------------------------------ */

static void look_through(struct krc_cluster *cluster, struct krc_stall_scan *look)
{
    krc_nodes_look(&cluster->nodes, look);
    krc_metadata_look(&cluster->metadata, look);
    krc_fetching_look(&cluster->fetching, look);
    krc_queries_look(&cluster->queries, look);
    krc_requests_look(&cluster->requests,
                      cluster->member != NULL ? &cluster->member->request : NULL, look);
    if (cluster->member != NULL)
        cluster->member->ops->look(cluster->member, look);
}

/* Reports persistent errors.  Returns when to call again if nothing arrives before then. */
static int64_t look_for_stalls(struct krc_cluster *cluster)
{
    enum { LOOK_MS = 1000 };
    struct krc_stalls *stalls = &cluster->stalls;
    struct krc_stall_scan look = {.link = &cluster->link, .kind = KRC_KIND_STALLED};
    char text[80];
    bool is_time = cluster->link.now_ms >= stalls->look_ms;
    if (is_time) {
        look_through(cluster, &look);
        stalls->look_ms = cluster->link.now_ms + LOOK_MS;
        stalls->any = look.any;
    }
    if (look.more > 0) {
        snprintf(text, sizeof text, "and %d more errors", look.more);
        krc_note(&cluster->link, KRC_KIND_STALLED, "", text);
    }
    return stalls->any || !is_time ? stalls->look_ms : INT64_MAX;
}

void krc_cluster_describe(struct krc_cluster *cluster, char *text, size_t size)
{
    struct krc_stall_scan look = {.link = &cluster->link, .text = text, .size = size};
    text[0] = '\0';
    look_through(cluster, &look);
    if (cluster->queries.pending[0] != '\0')
        krc_stall_describe(&look, "", cluster->queries.pending);
}

bool krc_cluster_never_reached(const struct krc_cluster *cluster)
{
    enum { ENOUGH = 3 };
    const struct krc_nodes *nodes = &cluster->nodes;
    for (size_t i = 0; i < nodes->server_count; i++) {
        const struct krc_conn *conn = nodes->servers[i]->conns[KRC_FOR_REQUESTS];
        if (conn == NULL || !conn->refused || conn->failures < ENOUGH)
            return false;
    }
    return nodes->count == 0 && cluster->metadata.generation == 0;
}

const struct krc_conn *krc_cluster_auth_failed(struct krc_cluster *cluster)
{
    for (struct krc_conn *conn = cluster->nodes.conns; conn != NULL; conn = conn->next) {
        if (!conn->auth_failed || conn->auth_failure_reported)
            continue;
        conn->auth_failure_reported = true;
        return conn;
    }
    cluster->link.has_auth_failure = false;
    return NULL;
}

/* ---- Metrics -------------------------------------------------------------------------------- */

static void set_share(struct krc_cluster *cluster, enum krc_stat stat, uint64_t value)
{
    krc_stats_add(cluster->stats, stat, (int64_t)value - cluster->counted[stat]);
    cluster->counted[stat] = (int64_t)value;
}

/* Updates the metrics.  Returns when to update them again, so that an idle client does not appear
 * blocked. */
static int64_t update_stats(struct krc_cluster *cluster)
{
    const struct krc_membership *member = cluster->member;
    uint64_t ready = 0;
    if (cluster->stats == NULL)
        return INT64_MAX;
    for (const struct krc_conn *conn = cluster->nodes.conns; conn != NULL; conn = conn->next)
        ready += conn->state == KRC_CONN_READY;
    set_share(cluster, KRC_STAT_CONNECTIONS, ready);
    set_share(cluster, KRC_STAT_CONNECTION_FAILURES, cluster->link.failures);
    set_share(cluster, KRC_STAT_RESPONSES, cluster->link.answers);
    set_share(cluster, KRC_STAT_STALLED, cluster->stalls.any);
    set_share(cluster, KRC_STAT_MEMBERS, member != NULL && member->state == KRC_MEMBER_STABLE);
    set_share(cluster, KRC_STAT_OWNED, member != NULL ? member->owned_count : 0);
    set_share(cluster, KRC_STAT_ASSIGNMENTS, cluster->link.assignments);
    krc_stats_restart(cluster->stats, KRC_STAT_POLL_AGE);
    return cluster->link.now_ms + 1000;
}

void krc_cluster_set_stats(struct krc_cluster *cluster, krc_stats *stats)
{
    set_share(cluster, KRC_STAT_CONNECTIONS, 0);
    set_share(cluster, KRC_STAT_STALLED, 0);
    set_share(cluster, KRC_STAT_MEMBERS, 0);
    set_share(cluster, KRC_STAT_OWNED, 0);
    cluster->stats = stats;
}

/* ---- Time ----------------------------------------------------------------------------------- */

/* Returns when the alarm fires next.  A due alarm repeats until the owner has noticed it. */
static int64_t next_alarm(const struct krc_cluster *cluster, int64_t alarm_ms)
{
    enum { AGAIN_MS = 20 };
    if (alarm_ms == 0)
        return INT64_MAX;
    return alarm_ms > cluster->link.now_ms ? alarm_ms : cluster->link.now_ms + AGAIN_MS;
}

int64_t krc_cluster_tick(struct krc_cluster *cluster)
{
    krc_nodes_tick(&cluster->nodes);
    int64_t next_ms =
        krc_cluster_ids_tick(&cluster->metadata.ids, &cluster->nodes, cluster->metadata.asking > 0);
    if (cluster->member != NULL)
        next_ms = krc_sooner(next_ms, cluster->member->ops->tick(cluster->member));
    next_ms = krc_sooner(next_ms, krc_queries_tick(&cluster->queries));
    next_ms = krc_sooner(next_ms, krc_fetching_tick(&cluster->fetching));
    next_ms = krc_sooner(next_ms, krc_requests_tick(&cluster->requests));
    next_ms = krc_sooner(next_ms, krc_txn_lookups_tick(&cluster->queries.transactions));
    next_ms = krc_sooner(next_ms, krc_coordinators_tick(&cluster->coordinators));
    /* Metadata comes after the other parts, which may have requested a refresh. */
    next_ms = krc_sooner(next_ms, krc_metadata_tick(&cluster->metadata));
    next_ms = krc_sooner(next_ms, look_for_stalls(cluster));
    next_ms = krc_sooner(next_ms, update_stats(cluster));
    next_ms = krc_sooner(next_ms, next_alarm(cluster, cluster->alarm_ms));
    next_ms = krc_sooner(next_ms, next_alarm(cluster, cluster->retry_alarm_ms));
    next_ms = krc_sooner(next_ms, next_alarm(cluster, cluster->end_alarm_ms));
    return krc_sooner(next_ms, krc_nodes_next_ms(&cluster->nodes));
}
