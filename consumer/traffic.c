/*
 * Tells the application about the traffic with each broker, and about records that were fetched ahead.
 */
#include <krc-bindings.h>
#include <stdio.h>

#include "consumer/private.h"
#include "consumer/source/cluster_source.h"

static enum krc_broker_state broker_state_of(const struct krc_conn *conn)
{
    if (conn->state == KRC_CONN_READY)
        return KRC_BROKER_UP;
    if (conn->failures > 0)
        return KRC_BROKER_DOWN;
    return conn->state == KRC_CONN_CLOSED ? KRC_BROKER_UNUSED : KRC_BROKER_CONNECTING;
}

static void add_traffic(struct krc_broker_traffic *sum, const struct krc_conn *conn)
{
    if (broker_state_of(conn) > sum->state)
        sum->state = broker_state_of(conn);
    if (conn->error[0] != '\0')
        snprintf(sum->error, sizeof sum->error, "%s", conn->error);
    sum->connects += conn->traffic.connects;
    sum->failures += conn->traffic.failures;
    sum->requests += conn->traffic.requests;
    sum->responses += conn->traffic.responses;
    sum->in_flight += conn->in_flight;
    sum->sent_bytes += conn->traffic.sent_bytes;
    sum->received_bytes += conn->traffic.received_bytes;
    sum->response_ms += conn->traffic.response_ms;
    sum->throttles += conn->traffic.throttles;
    sum->throttle_ms += conn->traffic.throttle_ms;
}

size_t krc_list_traffic(const krc *handle, struct krc_broker_traffic *entries, size_t capacity)
{
    KRC_HOLD(handle);
    if (handle->client == NULL)
        return 0;
    const struct krc_nodes *nodes = &handle->client->cluster.nodes;
    size_t count = nodes->count + nodes->server_count;
    for (size_t i = 0; i < count && i < capacity; i++) {
        const struct krc_node *node =
            i < nodes->count ? nodes->list[i] : nodes->servers[i - nodes->count];
        entries[i] = (struct krc_broker_traffic){.id = node->id};
        krc_node_name(node, entries[i].address, sizeof entries[i].address);
        for (int k = 0; k < KRC_NODE_CONNS; k++)
            if (node->conns[k] != NULL)
                add_traffic(&entries[i], node->conns[k]);
    }
    return count;
}

bool krc_describe_fetched(const krc *handle, const char *topic, int32_t partition,
                          struct krc_fetched *fetched)
{
    KRC_HOLD(handle);
    const struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (handle->client == NULL || assigned == NULL || assigned->state != KRC_ASSIGNED_OPEN)
        return false;
    const struct krc_partition_fetch *fetch =
        krc_cluster_source_of(assigned->tracker.source)->fetch;
    const struct krc_partition_info *info = krc_partition_info(fetch->topic, partition);
    int32_t leader = info != NULL ? info->leader_id : -1;
    *fetched = (struct krc_fetched){.broker = fetch->preferred >= 0 ? fetch->preferred : leader,
                                    .next_offset = krc_fetch_next_offset(fetch),
                                    .log_start_offset = fetch->log_start_offset};
    for (int i = 0; i < fetch->completed_count; i++)
        fetched->bytes += (int64_t)fetch->completed[i].records.len;
    return true;
}
