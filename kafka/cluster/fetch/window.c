/* Computes how many bytes a fetch session requests at a time, from the throughput of the network
 * and of the reader. */
#include "kafka/cluster/fetch/window.h"

#include "base/bytes.h"

enum {
    /* The minimum idle time of a fetch, which includes the broker's work besides the round trip. */
    IDLE_MIN_MS = 5,
    /* A fetch is sized to what the network carries in this many round trips, and leaves the network
     * idle for one round trip. */
    PATH_TRIPS = 8,
    /* A fetch is limited to what the reader consumes in this many round trips.  Few are enough,
     * because reading overlaps the next request. */
    READER_TRIPS = 3,
    TIMEOUT_PARTS = 4, /* a response should take at most the timeout divided by this number */
};

/* Returns how many bytes are transferred in `span_ms` at a measured rate.  `took_ms` may be up to a
 * millisecond too low. */
static int64_t at_rate(int64_t bytes, int64_t took_ms, int64_t span_ms)
{
    return bytes * span_ms / (took_ms + 1);
}

void krc_window_read(struct krc_fetch_window *window, int64_t now_ms)
{
    window->read_ms = krc_least(window->read_ms, now_ms);
}

void krc_window_answered(struct krc_fetch_window *window,
                         const struct krc_window_response *response)
{
    int64_t trip_ms = response->round_trip_ms > KRC_NEAR_MS ? response->round_trip_ms : 0;
    int64_t idle_ms = trip_ms > 0 && trip_ms < IDLE_MIN_MS ? IDLE_MIN_MS : trip_ms;
    int64_t span_ms = krc_least(PATH_TRIPS * idle_ms, response->timeout_ms / TIMEOUT_PARTS);
    int64_t read_bytes =
        window->came_bytes - krc_least(response->dropped_bytes, window->came_bytes);
    krc_window_read(window, response->now_ms);
    int64_t carried = at_rate(response->bytes, response->now_ms - window->came_ms, span_ms);
    int64_t consumed = at_rate(read_bytes, window->read_ms - window->came_ms,
                               krc_least(READER_TRIPS * idle_ms, span_ms));
    int64_t before = window->bytes > response->bytes ? window->bytes : response->bytes;
    bool has_waited = response->now_ms - window->read_ms > KRC_NEAR_MS;
    int64_t grown = !has_waited ? before
                    : trip_ms < KRC_FAR_MS
                        ? before + before * krc_least(trip_ms, span_ms) / KRC_FAR_MS
                        : INT64_MAX;
    *window = (struct krc_fetch_window){.bytes = krc_least(krc_least(carried, consumed), grown),
                                        .came_ms = response->now_ms,
                                        .came_bytes = response->bytes,
                                        .read_ms = INT64_MAX};
}
