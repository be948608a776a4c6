/*
 * A fetch session with one broker (KIP-227), with one request in flight.  Both sides remember the
 * partitions, so a request lists only those that changed.  Further lanes (lanes.h) use the same struct.
 *
 *   id 0, epoch 0    opens a session
 *   id N, epoch 1..  continues it; the largest epoch is followed by 1
 *   id N, epoch 0    closes it and opens another
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_SESSION_H
#define KRC_KAFKA_CLUSTER_FETCH_SESSION_H

#include "kafka/cluster/fetch/partition.h"
#include "kafka/cluster/fetch/remote_size.h"
#include "kafka/cluster/fetch/spread.h"
#include "kafka/cluster/fetch/window.h"

/* A partition to be removed from the broker's session. */
struct krc_forgotten {
    struct krc_topic *topic;
    struct krc_uuid topic_id; /* the id that was sent */
    int32_t index;
};

/* The state that decides the size of fetches (sizing.h).  All lanes of a broker share the state in
 * its first lane. */
struct krc_sizing {
    int32_t most_bytes;     /* the limit of a request after a response was truncated; 0: none */
    int32_t grown_bytes;    /* the limit that the number of partitions calls for */
    size_t partition_bytes; /* mean bytes per non-empty partition in the last response */
    size_t fetchable_count; /* how many partitions the last request could have asked for */
    struct krc_fetch_window window;
    int64_t dropped_bytes; /* krc_fetching.dropped_bytes at the last response */
    /* The record bytes that the broker's other lanes have received since the first lane's last
     * response. */
    int64_t lane_bytes;
    int lanes; /* how many requests may be in flight */
    struct krc_spread spread;
    int64_t batch_bytes; /* roughly the largest first batch of a partition in recent responses */
    /* While several connections are used, how many of the broker's partitions have more records. */
    size_t behind;
};

/* The state of a broker's remote reads (remote.h), which its first lane keeps. */
struct krc_remote {
    struct krc_session *lane; /* NULL: no partition has needed it; it is not in the list of lanes */
    struct krc_remote_size size;
    int32_t partition_limit, limit; /* the size limits of the lane's newest request */
    int64_t dropped_bytes;          /* krc_fetching.dropped_bytes at the lane's last response */
    int64_t look_ms;    /* the earliest time to look for remote partitions again; 0: never looked */
    int64_t held_to_ms; /* the first lane waits for the result until this time */
    bool is_advancing;  /* the lane's last response had records */
};

struct krc_session {
    struct krc_session *next;
    struct krc_session *first_lane, *next_lane;
    int lane_number; /* the index among the broker's lanes (lanes.h), from 0 */
    struct krc_fetching *fetching;
    int32_t node_id; /* the broker's id */
    int32_t id, epoch;
    bool by_id; /* topics are named by id */
    bool in_flight;
    /* The last request may have been in flight together with other fetches to the same broker. */
    bool is_shared;
    int32_t sent_max_bytes; /* the size limit of the last request */
    int64_t sent_at_ms;     /* when the last request was sent */
    int32_t wait_ms;        /* how long the broker may delay its response to the last request */
    bool is_outdated;       /* a partition of the last request has had a seek since */
    int64_t patient_to_ms;  /* until then, even an outdated request is waited for */
    enum krc_fetch_purpose purpose; /* the purpose of the last request */
    struct krc_probe_turns probes;
    bool nothing_came;  /* the last response had neither records nor errors */
    bool is_throttled;  /* the last response was empty because of a quota */
    bool is_cut;        /* krc is closing the session's connection on purpose */
    unsigned undrained; /* responses that are not read completely */
    struct krc_backoff backoff;
    int16_t error_code; /* the top-level error of the last response; 0: none */
    struct krc_stall stall;
    /* How many more requests ask for one partition each, after a response was too large. */
    int alone;
    struct krc_sizing sizing;
    struct krc_remote remote;
    struct krc_partition_fetch **members; /* the session's partitions; removed entries are NULL */
    size_t count, capacity;
    size_t sent_count; /* how many partitions the last request asked for */
    struct krc_forgotten *forgotten;
    size_t forgotten_count;

    int misses;         /* searches in quick succession that found no partition to fetch */
    int64_t rest_to_ms; /* a search before this time counts as being in quick succession */
};

/* Returns the invariant that is violated, or NULL if all invariants hold (base/check.h). */
const char *krc_session_check(const struct krc_session *session);

/* Returns the session with a broker, and creates it if needed; NULL: out of memory. */
struct krc_session *krc_session_of(struct krc_fetching *fetching, int32_t node_id);

/* Frees sessions with removed brokers, whose connections are closed. */
void krc_sessions_sweep(struct krc_fetching *fetching);

/* Removes a partition, also from the broker's session. */
void krc_session_leave(struct krc_session *session, struct krc_partition_fetch *fetch);

/* Removes all partitions, because the state of the broker's session is unknown.  `id` is the
 * session that the next request closes, or 0. */
void krc_session_reset(struct krc_session *session, int32_t id);

/* Starts a new session if the request that `mark` identifies adds a partition again before the
 * broker has removed it.  Otherwise the broker would omit the partition from its response, and we
 * no longer know which end offsets it last reported. */
void krc_session_check_returned(struct krc_session *session, uint32_t mark);

/* Makes the next request remove the partition from the broker's session.  May return
 * KRC_E_NOMEM. */
int krc_session_forget(struct krc_session *session, const struct krc_partition_fetch *fetch);

#endif
