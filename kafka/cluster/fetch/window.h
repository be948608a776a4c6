/*
 * Decides how many bytes to request from a high-latency broker.
 *
 * The next fetch begins where a response ends, so each fetch costs its partitions a round trip.
 * The window is the number of bytes that arrive in a few round trips at the current rate, but no
 * more than the reader consumes while the next response is on its way.  So the window grows if
 * latency is the bottleneck, and shrinks if the bottleneck is the bandwidth, a quota, the reader or
 * the producers.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_WINDOW_H
#define KRC_KAFKA_CLUSTER_FETCH_WINDOW_H

#include <stdint.h>

/* Thresholds for the round-trip time. */
enum {
    KRC_NEAR_MS = 1, /* even loopback can show this round trip on a millisecond clock */
    /* Below this, the broker may be nearby but busy, until more round trips are measured. */
    KRC_FAR_MS = 16,
};

/* Initialize this struct to zero. */
struct krc_fetch_window {
    int64_t bytes;               /* how many bytes to request at a time */
    int64_t came_ms, came_bytes; /* the arrival time and size of the last response */
    int64_t read_ms; /* when the reader finished the last response, or INT64_MAX if it has not */
};

struct krc_window_response {
    int64_t now_ms;
    int64_t bytes;         /* the size of the response's records */
    int64_t dropped_bytes; /* discarded since the last response, because of a seek or a pause */
    int64_t round_trip_ms; /* the shortest round trip measured so far */
    int64_t timeout_ms;    /* request.timeout.ms */
};

/* Records that the reader has consumed all that it can. */
void krc_window_read(struct krc_fetch_window *window, int64_t now_ms);

void krc_window_answered(struct krc_fetch_window *window,
                         const struct krc_window_response *response);

#endif
