/*
 * How long a member may rely on its partitions without hearing from the coordinator.
 *
 * The coordinator restarts the session timeout when a request arrives, so the session lasts at
 * least one timeout from the time at which a confirmed request was sent.  After that, the member is
 * in doubt, and delivers nothing.  It gives its partitions up only if a request has also gone
 * unanswered for a while: the application may simply not have called krc, and under KIP-848 the
 * broker's session may be longer than ours.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_LEASE_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_LEASE_H

#include <stdbool.h>
#include <stdint.h>

struct krc_lease {
    int64_t session_ms;
    int64_t renewed_ms;
    /* When the first request since the lease's renewal began, or INT64_MAX if there was no
     * request. */
    int64_t asked_ms;
};

static inline void krc_lease_renew(struct krc_lease *lease, int64_t from_ms)
{
    lease->renewed_ms = from_ms;
    lease->asked_ms = INT64_MAX;
}

static inline void krc_lease_ask(struct krc_lease *lease, int64_t now_ms)
{
    if (lease->asked_ms == INT64_MAX)
        lease->asked_ms = now_ms;
}

static inline int64_t krc_lease_end_ms(const struct krc_lease *lease)
{
    return lease->renewed_ms + lease->session_ms;
}

/* Returns whether the member must stop delivering records.  A request that waits for a connection
 * needs several iterations of the event loop, and a slow handler would allow only one iteration per
 * batch.  So while a request is unsent, delivery stops after half of the session. */
static inline bool krc_lease_is_in_doubt(const struct krc_lease *lease, bool is_sent,
                                         int64_t now_ms)
{
    bool is_unsent = lease->asked_ms != INT64_MAX && !is_sent;
    return now_ms >= krc_lease_end_ms(lease) - (is_unsent ? lease->session_ms / 2 : 0);
}

/* Returns when to give up the partitions, or INT64_MAX if no request was made since the renewal. */
static inline int64_t krc_lease_expiry_ms(const struct krc_lease *lease)
{
    if (lease->asked_ms == INT64_MAX)
        return INT64_MAX;
    int64_t waited_ms = lease->asked_ms + lease->session_ms / 3;
    return waited_ms > krc_lease_end_ms(lease) ? waited_ms : krc_lease_end_ms(lease);
}

#endif
