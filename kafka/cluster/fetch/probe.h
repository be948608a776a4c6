/*
 * Probes a partition for which a broker returns no records, although its log ends later.
 *
 * An empty response proves nothing.  Other partitions may have used up its size limit, even with a
 * read from remote storage that brought nothing; the broker may have looked up the log end after it
 * had read the records; it may throttle the client, or need more time.  Each state rules out one of
 * these causes.  If responses stay empty, offsets/gaps.h decides what that means.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_PROBE_H
#define KRC_KAFKA_CLUSTER_FETCH_PROBE_H

#include <stdbool.h>
#include <stdint.h>

/* The stages of finding out why a partition gets empty responses.  From BEHIND on, each state leads
 * to the next, and the last state repeats. */
enum krc_probe_state {
    KRC_PROBE_NONE,      /* the last response was not empty */
    KRC_PROBE_AT_END,    /* the last response was empty because the log has no more records */
    KRC_PROBE_THROTTLED, /* the last response was throttled, so the probe starts over */
    KRC_PROBE_BEHIND,    /* the response had records only for other partitions */
    /* No partition had records, or this one has been empty for long, so it is requested alone. */
    KRC_PROBE_SUSPECT,
    KRC_PROBE_FIRST_WAIT,  /* the broker may wait KRC_FULL_WAIT_MS, for the first time */
    KRC_PROBE_SECOND_WAIT, /* the broker may wait KRC_FULL_WAIT_MS, for the second time */
    KRC_PROBE_SILENT,      /* both waits ended with empty responses */
    KRC_PROBE_LAST_WAIT,   /* one more full-length wait, some seconds later */
    KRC_PROBE_LASTING,     /* still empty; the partition is requested alone now and then */
};

/* The purposes of a Fetch request, in order of increasing urgency. */
enum krc_fetch_purpose {
    KRC_FETCH_USUAL,
    KRC_FETCH_AGAIN,     /* retries one partition in KRC_PROBE_LASTING, with the usual wait */
    KRC_FETCH_FULL_WAIT, /* requests only the partitions that need KRC_FULL_WAIT_MS */
    KRC_FETCH_ALONE,     /* requests one partition in KRC_PROBE_SUSPECT, with a short wait */
};

enum { KRC_FULL_WAIT_MS = 500, KRC_PROBE_INTERVAL_MS = 5000 };

struct krc_probe {
    enum krc_probe_state state;
    int32_t node;   /* the id of the broker that returns no records */
    int64_t offset; /* the offset at which the broker returns no records */
    /* The log's end offset at the isolation level, or -1 if unknown.  From the state SUSPECT on, it
     * is the lowest value reported; before that, the latest. */
    int64_t end;
    int64_t due_ms; /* when the state has lasted long enough */
    uint32_t stage; /* counts the states that were entered */
};

/* A response that has no records for the partition. */
struct krc_empty_response {
    int32_t node;
    int64_t offset, end;
    int64_t now_ms;
    bool is_throttled;
    bool is_crowded;   /* the response has records of other partitions */
    bool is_alone;     /* the request had no other partition */
    bool is_full_wait; /* the request let the broker wait for KRC_FULL_WAIT_MS or longer */
};

/* Advances the probe after an empty response.  Returns whether the reader should look at the
 * partition again. */
bool krc_probe_step(struct krc_probe *probe, const struct krc_empty_response *response);

/* Handles a throttled response that omits the partition, and so says nothing about its log end
 * either. */
void krc_probe_throttled(struct krc_probe *probe, int64_t now_ms);

/* Returns the probe's state if it concerns this offset, and otherwise KRC_PROBE_NONE. */
static inline enum krc_probe_state krc_probe_at(const struct krc_probe *probe, int64_t offset)
{
    return probe->offset == offset ? probe->state : KRC_PROBE_NONE;
}

/* Returns which kind of request the partition needs next, if it is fetched from `offset`. */
enum krc_fetch_purpose krc_probe_wants(const struct krc_probe *probe, int64_t offset,
                                       int64_t now_ms);

/* ---- The probes of one broker, during which its other partitions wait ------------------------ */

struct krc_probe_turns {
    int64_t row_ends_ms; /* when consecutive probes must yield to a usual fetch; 0: not probing */
    int64_t again_ms;    /* the earliest time for the next KRC_FETCH_AGAIN */
};

bool krc_probe_may(const struct krc_probe_turns *turns, enum krc_fetch_purpose purpose,
                   int64_t now_ms);

/* Records that a request is being sent, and returns its max_wait_ms. */
int32_t krc_probe_send(struct krc_probe_turns *turns, enum krc_fetch_purpose purpose,
                       int32_t usual_wait_ms, int64_t now_ms);

/* Records that the response contained records. */
void krc_probe_progress(struct krc_probe_turns *turns);

#endif
