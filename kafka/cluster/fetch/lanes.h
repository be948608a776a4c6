/*
 * Several fetches in flight to one broker, for different partitions.
 *
 * A partition's next fetch begins where its last response ends, but other partitions need not wait
 * for that response.  If the window is too large for one response (sizing.h), the partitions that
 * are behind are spread over *lanes*, whose requests follow each other on a single connection.  The
 * first lane is the broker's fetch session, and has all other partitions.  The other lanes are
 * unknown to the broker: their requests open no session, and they keep no partition after a
 * response.
 *
 * A broker responds in order, so a request that it delays would hold up all lanes.  Hence:
 *   - a request shares the connection only if it has a flowing partition, and is not a probe;
 *   - other lanes send only while such a request of the first lane is in flight, so they cannot
 *     starve it.
 *
 * While the lanes are *spread* (spread.h), each has a connection of its own, and does not wait for
 * other lanes.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_LANES_H
#define KRC_KAFKA_CLUSTER_FETCH_LANES_H

#include "kafka/cluster/fetch/session.h"

enum { KRC_LANES_MAX = 6 };

/* Returns whether the partition is flowing: the broker has records for it, and is expected to
 * return them at once. */
bool krc_lanes_flows(const struct krc_partition_fetch *fetch);

static inline bool krc_lanes_are_spread(const struct krc_session *session)
{
    return session->first_lane->sizing.spread.state >= KRC_SPREAD_TRYING;
}

/* Returns whether any fetch request in flight to this session's broker includes the partition. */
static inline bool krc_lanes_have(const struct krc_session *session,
                                  const struct krc_partition_fetch *fetch)
{
    return fetch->in_flight && fetch->session->first_lane == session->first_lane;
}

/* Totals over all of a broker's lanes, which are its concurrent streams of fetch requests. */
struct krc_lane_totals {
    int in_flight;      /* the number of requests in flight */
    unsigned undrained; /* responses that are not completely read */
};
struct krc_lane_totals krc_lanes_total(const struct krc_session *session);

/* Returns the sum of the size limits of all fetch requests, to any broker, that are in flight
 * together with other fetches to the same broker. */
int64_t krc_lanes_reserved_bytes(const struct krc_fetching *fetching);

/* Returns whether a lane other than the first may send a request, if memory allows. */
bool krc_lanes_is_idle(const struct krc_session *lane);

/* Creates the lane that follows `last`, but does not link it.  NULL: out of memory. */
struct krc_session *krc_lanes_new(const struct krc_session *last);

/* Returns the broker's next lane that may send a fetch now.  Returns NULL if there is no such lane,
 * or if out of memory. */
struct krc_session *krc_lanes_next_idle(struct krc_session *lane);

/* Returns the connection for the lane's next request; NULL: it is not usable yet. */
struct krc_conn *krc_lanes_conn(const struct krc_session *lane, struct krc_node *node);

#endif
