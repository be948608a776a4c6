/*
 * How many bytes to request from a broker that is far away.
 *
 * The next fetch begins where a response ends, so each costs its partitions a round trip.
 * The window is what arrives, at the present rate, in a few round trips; and no more than
 * the reader takes while the next response is on its way.  So it grows where the round trip is the
 * limit, and shrinks where anything else is: the link, a quota, the reader or the producers.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_WINDOW_H
#define KRC_KAFKA_CLUSTER_FETCH_WINDOW_H

#include <stdint.h>

/* Round trips. */
enum {
    KRC_NEAR_MS = 1, /* a clock of milliseconds may measure this on loopback */
    KRC_FAR_MS = 16, /* less may be a busy broker nearby, until more round trips are measured */
};

/* All zero at first. */
struct krc_fetch_window {
    int64_t bytes;               /* the result */
    int64_t came_ms, came_bytes; /* the last response */
    int64_t read_ms;             /* when the reader had finished it; INT64_MAX: not yet */
};

struct krc_window_response {
    int64_t now_ms;
    int64_t bytes;         /* of its records */
    int64_t dropped_bytes; /* since the last one: received in vain, because of a seek or a pause */
    int64_t round_trip_ms; /* the shortest that was measured */
    int64_t timeout_ms;    /* request.timeout.ms */
};

/* The reader has taken all that it can. */
void krc_window_read(struct krc_fetch_window *window, int64_t now_ms);

void krc_window_answered(struct krc_fetch_window *window,
                         const struct krc_window_response *response);

#endif
