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
#include "kafka/cluster/fetch/spread.h"
#include "kafka/cluster/fetch/window.h"

/* A partition to be removed from the broker's session. */
struct krc_forgotten {
    struct krc_topic *topic;
    struct krc_uuid topic_id; /* the id that was sent */
    int32_t index;
};

/* The state of sizing.h.  The first lane keeps it for all lanes of the broker. */
struct krc_sizing {
    int32_t most_bytes;     /* the limit of a request after a response was truncated; 0: none */
    int32_t grown_bytes;    /* the limit that the number of partitions calls for */
    size_t partition_bytes; /* mean bytes per non-empty partition in the last response */
    size_t fetchable_count; /* how many partitions the last request could have asked for */
    struct krc_fetch_window window;
    int64_t dropped_bytes; /* krc_fetching.dropped_bytes at the last response */
    int64_t lane_bytes;    /* record bytes that other lanes have received since that response */
    int lanes;             /* how many requests may be in flight */
    struct krc_spread spread;
    int64_t batch_bytes; /* roughly the largest first batch of a partition in recent responses */
    size_t behind;       /* while spread: how many of the broker's partitions have more records */
};

struct krc_session {
    struct krc_session *next;
    struct krc_session *first_lane, *next_lane;
    int lane_number; /* 0: the first */
    struct krc_fetching *fetching;
    int32_t node_id; /* of the broker */
    int32_t id, epoch;
    bool by_id; /* topics are named by id */
    bool in_flight;
    bool is_shared;         /* the last request may have been in flight with those of other lanes */
    int32_t sent_max_bytes; /* its size limit */
    int64_t sent_at_ms;     /* when the last request was sent... */
    int32_t wait_ms;        /* ...and how long the broker may delay its response */
    enum krc_fetch_purpose purpose; /* of the last request */
    struct krc_probe_turns probes;
    bool nothing_came;  /* the last response had neither records nor errors */
    bool is_throttled;  /* the last response was empty because of a quota */
    bool is_cut;        /* we are closing its connection */
    unsigned undrained; /* responses that are not read completely */
    struct krc_backoff backoff;
    int16_t error_code; /* the top-level error of the last response; 0: none */
    struct krc_stall stall;
    /* How many more requests ask for one partition each, after a response was too large. */
    int alone;
    struct krc_sizing sizing;
    struct krc_partition_fetch **members; /* the partitions in the session; NULL: removed */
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

/* Removes all partitions, when the state of the broker's session is unknown.  `id`: the session to
 * close; 0: none. */
void krc_session_reset(struct krc_session *session, int32_t id);

/* Starts a new session if a partition with this mark is added again before the broker has removed
 * it.  Otherwise the broker would omit the partition from its response, and we no longer know which
 * end offsets it last reported. */
void krc_session_check_returned(struct krc_session *session, uint32_t mark);

/* Makes the next request remove the partition from the broker's session.  May return
 * KRC_E_NOMEM. */
int krc_session_forget(struct krc_session *session, const struct krc_partition_fetch *fetch);

#endif
