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

/* What sizing.h keeps, in the first lane for all. */
struct krc_sizing {
    int32_t most_bytes;     /* the limit of a request after a response was cut off; 0: none */
    int32_t grown_bytes;    /* the limit that the number of partitions calls for */
    size_t partition_bytes; /* the mean of the partitions with records in the last response */
    size_t fetchable_count; /* how many partitions the last request could have asked for */
    struct krc_fetch_window window;
    int64_t dropped_bytes; /* of krc_fetching, at the last response */
    int64_t lane_bytes;    /* of records that other lanes have received since then */
    int lanes;             /* how many requests may be in flight */
    struct krc_spread spread;
    int64_t batch_bytes; /* about the largest batch that has lately begun a partition's records */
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
    int32_t wait_ms;        /* ...and how long the broker may delay its answer */
    enum krc_fetch_purpose purpose; /* of that request */
    struct krc_probe_turns probes;
    bool nothing_came;  /* the last answer had neither records nor errors */
    bool is_throttled;  /* it was empty because of a quota */
    bool is_cut;        /* we are closing its connection */
    unsigned undrained; /* responses that are not read completely */
    struct krc_backoff backoff;
    int16_t error_code; /* of the whole last answer; 0: none */
    struct krc_stall stall;
    int alone; /* so many requests ask for one partition each, after a response was too large */
    struct krc_sizing sizing;
    struct krc_partition_fetch **members; /* the partitions in the session; NULL: removed */
    size_t count, capacity;
    size_t sent_count; /* how many partitions the last request asked for */
    struct krc_forgotten *forgotten;
    size_t forgotten_count;

    int misses;         /* searches in quick succession that found no partition to fetch */
    int64_t rest_to_ms; /* until when the next one counts as such */
};

/* NULL, or the law that does not hold (base/check.h). */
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

/* Begins a new session if a partition with this mark returns before the broker has removed it.  The
 * broker would leave it out of its answer, and we no longer know which ends it has reported. */
void krc_session_check_returned(struct krc_session *session, uint32_t mark);

/* Has the broker remove it with the next request.  KRC_E_NOMEM. */
int krc_session_forget(struct krc_session *session, const struct krc_partition_fetch *fetch);

#endif
