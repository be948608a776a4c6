/*
 * Fetches records that a broker keeps in remote storage (KIP-405).
 *
 * A response waits for all its remote reads, and the broker charges each of them its whole limit in
 * advance.  So they would delay and starve the other partitions of a request.  Hence a broker's
 * *remote lane* fetches them, on a connection of its own, with the sizes of remote_size.h.
 *
 * A busy or throttling broker is slow, too.  So a slow response only makes krc ask where the local
 * logs start, and nothing changes unless a partition's position is before that offset.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_REMOTE_H
#define KRC_KAFKA_CLUSTER_FETCH_REMOTE_H

#include "kafka/cluster/fetch/session.h"

static inline bool krc_is_remote_lane(const struct krc_session *lane)
{
    return lane == lane->first_lane->remote.lane;
}

/* Returns the broker's remote lane, creating it if needed, if the partition belongs there; otherwise
 * its first lane.  NULL: the partition waits until its local log start offset is known. */
struct krc_session *krc_remote_route(struct krc_session *first, struct krc_partition_fetch *fetch);

/* Looks for remote partitions if this response of another lane was slow. */
void krc_remote_look(struct krc_session *lane, const struct krc_response *answer);

/* Updates the sizes after a response of the remote lane was distributed. */
void krc_remote_answered(struct krc_session *lane, const struct krc_response *answer);

/* Returns whether the remote lane must share the connection of the first lane. */
bool krc_remote_shares_conn(const struct krc_node *node);

/* Returns the connection of the remote lane; NULL: it is not usable yet. */
struct krc_conn *krc_remote_conn(struct krc_node *node);

#endif
