/*
 * Counts and creates a broker's lanes, which let several fetches be in flight to it (lanes.h).
 */
#include "kafka/cluster/fetch/lanes.h"

#include <stdlib.h>

bool krc_lanes_flows(const struct krc_partition_fetch *fetch)
{
    int64_t offset = krc_fetch_next_offset(fetch);
    return offset < krc_fetch_visible_end(fetch) && !fetch->is_stuck &&
           krc_probe_at(&fetch->probe, offset) <= KRC_PROBE_BEHIND;
}

struct krc_lane_totals krc_lanes_total(const struct krc_session *session)
{
    struct krc_lane_totals total = {0};
    for (const struct krc_session *lane = session->first_lane; lane != NULL;
         lane = lane->next_lane) {
        total.in_flight += lane->in_flight;
        total.undrained += lane->undrained;
    }
    return total;
}

int64_t krc_lanes_reserved_bytes(const struct krc_fetching *fetching)
{
    int64_t bytes = 0;
    for (const struct krc_session *first = fetching->sessions; first != NULL; first = first->next) {
        if (first->remote.lane != NULL && first->remote.lane->in_flight)
            bytes += first->remote.lane->sent_max_bytes;
        for (const struct krc_session *lane = first; lane != NULL; lane = lane->next_lane)
            bytes += lane->in_flight && lane->is_shared ? lane->sent_max_bytes : 0;
    }
    return bytes;
}

bool krc_lanes_is_idle(const struct krc_session *lane)
{
    return !lane->in_flight && lane->undrained < KRC_COMPLETED_MAX &&
           !krc_backoff_waits(lane->fetching->link, &lane->backoff);
}

struct krc_session *krc_lanes_new(const struct krc_session *last)
{
    struct krc_session *lane = calloc(1, sizeof *lane);
    if (lane == NULL)
        return NULL;
    lane->fetching = last->fetching;
    lane->node_id = last->node_id;
    lane->first_lane = last->first_lane;
    lane->lane_number = last->lane_number + 1;
    return lane;
}

struct krc_session *krc_lanes_next_idle(struct krc_session *lane)
{
    const struct krc_session *first = lane->first_lane;
    bool may_follow = krc_lanes_are_spread(first) || (first->in_flight && first->is_shared);
    if (!may_follow || krc_lanes_total(first).in_flight >= first->sizing.lanes)
        return NULL;
    while (lane != NULL && lane->lane_number + 1 < first->sizing.lanes) {
        if (lane->next_lane == NULL)
            lane->next_lane = krc_lanes_new(lane);
        lane = lane->next_lane;
        if (lane != NULL && krc_lanes_is_idle(lane))
            return lane;
    }
    return NULL;
}

struct krc_conn *krc_lanes_conn(const struct krc_session *lane, struct krc_node *node)
{
    if (lane->lane_number > 0 && krc_lanes_are_spread(lane))
        return krc_node_extra_conn(node, lane->lane_number - 1);
    return lane->first_lane->sent_count == 0 ? krc_node_first_fetch_conn(node)
                                             : krc_node_conn(node, KRC_FOR_FETCHING);
}
