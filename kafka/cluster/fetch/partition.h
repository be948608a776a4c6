/*
 * A partition that is fetched from a cluster: the offset that its reader wants, completed fetches,
 * and errors.  The reader examines a partition when it is in the list of ready partitions.
 *
 * At most two completed fetches are kept: the one being read, and the next one, which starts where
 * the first one ends.  A client that fetches ahead keeps as many as its memory allows.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_PARTITION_H
#define KRC_KAFKA_CLUSTER_FETCH_PARTITION_H

#include "base/index.h"
#include "kafka/cluster/broker/stall.h"
#include "kafka/cluster/fetch/probe.h"
#include "kafka/cluster/metadata/queries.h"
#include "base/metrics/stats.h"
#include "kafka/protocol/fetch.h"

struct krc_session;

/* The records that one fetch returned.  Its first batch may start before `begin`. */
struct krc_completed_fetch {
    struct krc_frame *frame;
    struct krc_bytes records; /* the batches that were not read yet */
    struct krc_fetch_aborted *aborted;
    int32_t aborted_count;
    int64_t begin, end;                         /* offsets [begin, end) are in whole batches */
    int64_t last_stable_offset, high_watermark; /* -1: unknown */
};

enum { KRC_COMPLETED_MAX = 2, KRC_COMPLETED_AHEAD = 256 };

/* Whether the reader has no end offset, an end offset from the application, or an end offset that
 * the leader has reported. */
enum krc_end_kind { KRC_END_NONE, KRC_END_GIVEN, KRC_END_REPORTED };

struct krc_partition_fetch {
    struct krc_fetching *fetching;
    struct krc_topic *topic;
    int32_t index;
    void *owner;
    /* Makes the owner drop the rest of a batch that it delivers in parts, while the partition is paused.
     * Returns whether that rest must be fetched again.  NULL: the owner keeps no such rest. */
    bool (*drop_rest)(void *owner);
    krc_stats *stats;                      /* the partition's metrics; NULL: none */
    struct krc_partition_query query;      /* the partition's current query, such as ListOffsets */
    struct krc_partition_query side_query; /* the query of krc_fetch_ask_aside */

    int64_t wanted; /* the next offset to read; -1: fetch nothing */
    int64_t until;  /* fetch nothing from this offset on */
    enum krc_end_kind end_kind;
    bool paused;
    /* Incremented whenever fetched records are discarded, so that responses to older requests are
     * dropped. */
    uint32_t fetch_generation;

    struct krc_completed_fetch *completed; /* the fetched records, oldest response first */
    int completed_count, completed_capacity;
    struct krc_completed_fetch
        first_completed[KRC_COMPLETED_MAX]; /* the initial storage of `completed` */

    struct krc_session *session; /* the session that includes the partition, or NULL */
    size_t member_at;            /* the partition's index in session->members */
    bool in_flight;              /* the session's request in flight includes the partition */
    bool in_response;            /* the current response includes the partition */
    bool awaited;                /* the partition's reader is waiting for the next response */
    uint32_t sent_generation;
    int64_t sent_offset;
    int32_t sent_epoch, sent_max_bytes;
    struct krc_uuid sent_topic_id;
    uint32_t mark;
    /* The partition's position in the queue.  If a request cannot include all partitions, those
     * with the lowest positions go first. */
    uint64_t queued_at;
    bool is_selected; /* chosen for the last request, while other partitions had to wait */
    /* The partition was selected but got no records, so every request includes it until it gets
     * records. */
    bool is_stuck;

    int32_t preferred; /* a replica to fetch from instead of the leader; -1: none */
    int64_t preferred_to_ms;
    int32_t max_bytes; /* the limit for one response; raised when a batch needs more */
    struct krc_backoff backoff;
    int16_t last_error;  /* the error in the last response, if the fetch is being retried */
    bool is_misdirected; /* the broker named an unknown replica, or itself, as preferred */
    bool gets_older;     /* the last response had only records before the position */

    int64_t log_start_offset, last_stable_offset, high_watermark; /* -1: unknown */
    /* The last stable offset and high watermark last reported in the fetch session, even by a
     * discarded response; -1: unknown. */
    int64_t reported_stable, reported_high;
    /* Earlier offsets are in remote storage (remote.h).  Both are 0 until the leader is asked. */
    int64_t local_start, local_start_asked_ms;
    bool knows_local_start;
    /* The offset at which an open transaction blocks the reader, and since when; 0: it is not blocked. */
    int64_t blocked_at, blocked_since_ms;
    enum {
        KRC_BLOCKED_BRIEFLY,
        KRC_BLOCKED_NOTED,
        KRC_BLOCKED_LONG, /* for transaction.stuck.ms, so the reader asks whether it is stuck */
        KRC_BLOCKED_WARNED,
    } blocked;
    struct krc_probe probe;
    /* Advice for the user about empty responses at the log's end, or NULL. */
    const char *tail_advice;
    bool out_of_range; /* the leader says that `wanted` is out of range */
    int rc;            /* why the partition cannot be fetched at `failed_at` (krc_fetch_explain) */
    int64_t failed_at;
    int64_t failed_size;           /* the size in bytes that caused the failure, if any */
    int16_t failed_code;           /* the Kafka error code that caused the failure, if any */
    bool new_epoch;                /* set when a new leader epoch starts */
    struct krc_uuid seen_topic_id; /* the topic's id when the reader last checked it */

    /* The links in the list of ready partitions.  `back_ready` is NULL if the partition is not
     * ready. */
    struct krc_partition_fetch *next_ready, **back_ready;
    const struct krc_chunk *chunk;            /* the chunk that the reader is reading */
    struct krc_partition_fetch *next, **back; /* in the list of all partitions */
};

struct krc_fetching {
    struct krc_link *link;
    struct krc_nodes *nodes;
    struct krc_metadata *metadata;
    struct krc_queries *queries;

    /* All fetched partitions, in the order of opening, so that the partitions of a topic are
     * adjacent. */
    struct krc_partition_fetch *list, **last;
    size_t count;
    struct krc_index by_partition; /* finds partitions by krc_partition_key */
    /* The partition that the next request starts with, or NULL for the first partition in the
     * list. */
    struct krc_partition_fetch *rotation;
    bool unplaced;        /* some partitions may need brokers that are not connected yet */
    uint64_t placed_at;   /* the metadata generation for which `unplaced` was computed */
    bool has_new_queries; /* this tick has started queries, which only the next tick sends */
    uint32_t mark;
    uint64_t queue_end;    /* the highest queued_at */
    int64_t dropped_bytes; /* counts records that were received, but not read */
    int64_t wake_ms;       /* when the first partition in backoff may be fetched */
    /* The list of partitions with new records, results or errors for their reader. */
    struct krc_partition_fetch *ready, **last_ready;
    struct krc_session *sessions, **last_session;
    struct krc_index sessions_by_id; /* finds sessions by broker id */
    struct krc_stall full;           /* when to report that buffered.max.bytes blocks fetching */
    bool noted_small_buffer;         /* a small send buffer was reported, for any broker */
    char text[300];                  /* the buffer that krc_fetch_broker returns */
};

/* Returns the offset at which the next fetch starts: after the completed fetches. */
static inline int64_t krc_fetch_next_offset(const struct krc_partition_fetch *r)
{
    return r->completed_count > 0 ? r->completed[r->completed_count - 1].end : r->wanted;
}

/* Returns how far the broker lets us read; -1: unknown. */
static inline int64_t krc_fetch_visible_end(const struct krc_partition_fetch *r)
{
    return r->fetching->link->settings.read_committed ? r->last_stable_offset : r->high_watermark;
}

/* Returns whether the next fetch is known to read from the broker's remote storage. */
static inline bool krc_fetch_is_remote(const struct krc_partition_fetch *r)
{
    return r->wanted >= 0 && krc_fetch_next_offset(r) < r->local_start;
}

/* Starts a ListOffsets query beside the reader's own query, in `side_query`. */
void krc_fetch_ask_aside(struct krc_partition_fetch *fetch, int64_t timestamp,
                         void (*done)(void *fetch));

/* Returns the partition's fetch state, or NULL if the partition is not being read. */
struct krc_partition_fetch *krc_fetch_find(const struct krc_fetching *fetching,
                                           const struct krc_topic *topic, int32_t index);

/* Returns the invariant that is violated, or NULL if all invariants hold (base/check.h). */
const char *krc_fetch_check(const struct krc_partition_fetch *fetch);

/* Continues at `offset`.  Keeps a completed fetch that contains the offset, and discards everything
 * else. */
void krc_fetch_want(struct krc_partition_fetch *fetch, int64_t offset);

/* Discards all that was fetched, after a seek or a new leader epoch. */
void krc_fetch_discard(struct krc_partition_fetch *fetch);

/* Makes room for one more completed fetch.  False: out of memory. */
bool krc_fetch_reserve(struct krc_partition_fetch *fetch);

/* Removes the oldest completed fetch, after it was read to its end. */
void krc_fetch_drained(struct krc_partition_fetch *fetch);

/* Backs off: the last fetch brought nothing useful. */
void krc_fetch_back_off(struct krc_partition_fetch *fetch);

/* Like krc_fetch_back_off, but the first retry is immediate, because the response has said how to fetch
 * the partition. */
void krc_fetch_repeat(struct krc_partition_fetch *fetch);

/* Pauses or resumes the partition.  A paused partition is not fetched.  It keeps its completed
 * fetches until other partitions need the memory. */
void krc_fetch_pause(struct krc_partition_fetch *fetch, bool paused);

/* Returns the first ready partition; NULL: none. */
static inline struct krc_partition_fetch *krc_fetch_first_ready(const struct krc_fetching *fetching)
{
    return fetching->ready;
}

/* Appends the partition to the list of partitions that their reader should look at. */
void krc_fetch_ready(struct krc_partition_fetch *fetch);
/* Removes the partition from the list of ready partitions. */
void krc_fetch_not_ready(struct krc_partition_fetch *fetch);

/* Lets ready partitions take turns: a reader takes all that one fetch returned before it moves to
 * another partition.  `chunk` holds the batch that the reader took last.  If the previous batch was
 * in another chunk, this function moves the partition to the end of the ready list and returns
 * true.  The caller should then run the event loop, which sends the next fetch.  A chunk that is
 * used again counts as the same, which spares a reader that keeps up a system call per response. */
bool krc_fetch_rotate(struct krc_partition_fetch *fetch, const struct krc_chunk *chunk);

/* Explains why the partition cannot be fetched, and returns the error code. */
int krc_fetch_explain(const struct krc_partition_fetch *fetch, krc_error *error);

/* Returns the broker that the partition is fetched from, as "HOST:PORT"; valid until the next
 * call. */
const char *krc_fetch_broker(const struct krc_partition_fetch *fetch);

/* Records that the request that included the partition was answered or lost. */
void krc_fetch_answered(struct krc_partition_fetch *fetch);

#endif
