/*
 * Decides how many connections to use for fetching from one broker.
 *
 * A connection carries at most the broker's send buffer in a round trip, so on a high-latency link
 * a large response takes many round trips to arrive.  The same happens on a low-bandwidth link,
 * where further connections gain nothing.  Only a trial tells the two apart.
 *
 *   state    event                                        next state
 *   SINGLE   slow responses, and a backlog to divide      TRYING
 *   SINGLE   the same, but after only one small fetch     UNSURE: TCP may just be starting
 *   UNSURE   another small fetch                          as from SINGLE
 *   TRYING   a period was faster than one connection      KEPT
 *   TRYING   not faster, despite a backlog                SINGLE, for twice as long each time
 *   KEPT     not faster: the reader caught up or slowed   SINGLE
 *   any      nothing was requested for a second           SINGLE
 *   any      a quota                                      SINGLE, for a minute
 *   any      the broker is near, or only one is allowed   SINGLE
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_SPREAD_H
#define KRC_KAFKA_CLUSTER_FETCH_SPREAD_H

#include <stdbool.h>
#include <stdint.h>

enum krc_spread_state { KRC_SPREAD_SINGLE, KRC_SPREAD_UNSURE, KRC_SPREAD_TRYING, KRC_SPREAD_KEPT };

/* Initialize this struct to zero. */
struct krc_spread {
    enum krc_spread_state state;
    int connections;     /* in TRYING and KEPT, how many connections to use */
    int64_t fetch_bytes; /* in TRYING and KEPT, how much to request on each connection */

    /* The total size and duration of the recent consecutive slow responses on a single
     * connection. */
    int64_t single_bytes, single_ms;
    int64_t period_bytes, period_began_ms;
    int64_t answered_ms; /* when the last response arrived */
    int64_t no_trial_before_ms;
    int failed_trials;
};

struct krc_spread_response {
    int64_t now_ms;
    int64_t bytes;         /* the size of the response's records */
    int64_t took_ms;       /* the time from the request to the end of the response */
    int64_t waited_ms;     /* how long the reader was idle while the response arrived */
    int64_t round_trip_ms; /* the shortest round trip measured so far */
    bool is_throttled;

    /* How many of the broker's partitions have more records, and the estimated size of those
     * records. */
    int64_t behind, backlog_bytes;
    int64_t allowed;     /* how many connections are allowed */
    int64_t least_bytes; /* the smallest limit of a request; at least 1 */
    int64_t timeout_ms;  /* request.timeout.ms */
};

void krc_spread_answered(struct krc_spread *spread, const struct krc_spread_response *response);

/* Returns the bytes received per round trip, if a single partition has long been read at a rate
 * that suggests a small send buffer; else 0.  Call it after krc_spread_answered. */
int64_t krc_spread_small_buffer(const struct krc_spread *spread,
                                const struct krc_spread_response *response);

#endif
