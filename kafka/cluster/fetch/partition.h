/*
 * A partition that is fetched from a cluster: the offset that its reader wants, completed fetches,
 * and errors.  The reader looks at it when it is in the list of ready partitions.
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
    struct krc_bytes records; /* not read yet */
    struct krc_fetch_aborted *aborted;
    int32_t aborted_count;
    int64_t begin, end;                         /* offsets [begin, end) are in whole batches */
    int64_t last_stable_offset, high_watermark; /* -1: unknown */
};

enum { KRC_COMPLETED_MOST = 2, KRC_COMPLETED_AHEAD = 256 };

/* Where the reader stops: nowhere, at an offset that it was given, or at one from the leader. */
enum krc_end_kind { KRC_END_NONE, KRC_END_GIVEN, KRC_END_REPORTED };

struct krc_partition_fetch {
    struct krc_fetching *fetching;
    struct krc_topic *topic;
    int32_t index;
    void *owner;
    krc_stats *stats;                      /* its row; NULL: none */
    struct krc_partition_query query;      /* its open query */
    struct krc_partition_query high_query; /* see krc_fetch_ask_high_watermark */

    int64_t wanted; /* the next offset to read; -1: fetch nothing */
    int64_t until;  /* fetch nothing from this offset on */
    enum krc_end_kind end_kind;
    bool paused;
    uint32_t fetch_generation; /* counts discards: answers to older requests are dropped */

    struct krc_completed_fetch *completed; /* the oldest first */
    int completed_count, completed_capacity;
    struct krc_completed_fetch
        first_completed[KRC_COMPLETED_MOST]; /* `completed`, until it grows */

    struct krc_session *session; /* that includes it; NULL... */
    size_t member_at;            /* ...at this index */
    bool in_flight;              /* part of the request that the session waits for */
    bool in_answer;              /* the answer includes it */
    bool awaited;                /* its reader waits for that answer */
    uint32_t sent_generation;
    int64_t sent_offset;
    int32_t sent_epoch, sent_max_bytes;
    struct krc_uuid sent_topic_id;
    uint32_t mark;
    uint64_t queued_at; /* if not all partitions are requested, the lowest come first */
    bool is_selected;   /* for the last request, while others had to wait */
    bool is_stuck;      /* it got no records then; it is always requested until it gets some */

    int32_t preferred; /* a replica to fetch from instead of the leader; -1: none */
    int64_t preferred_to_ms;
    int32_t max_bytes; /* in one answer; raised when a batch needs more */
    struct krc_backoff backoff;
    int16_t last_error;  /* of the last answer, when it is retried */
    bool is_misdirected; /* the last answer named a replica that is unknown, or itself */
    bool gets_older;     /* the last answer had only records before the position */

    int64_t log_start_offset, last_stable_offset, high_watermark; /* -1: unknown */
    int64_t reported_stable, reported_high; /* the newest in its session, also if discarded; -1 */
    struct krc_probe probe;
    const char *tail_advice; /* what would explain the empty responses; NULL: nothing */
    bool out_of_range;       /* the leader says that `wanted` is out of range */
    int rc;                  /* why it cannot be fetched (krc_fetch_explain): at... */
    int64_t failed_at;
    int64_t failed_size;           /* ...because of this size in bytes, or... */
    int16_t failed_code;           /* ...because of this error code */
    bool new_epoch;                /* set when a new leader epoch starts */
    struct krc_uuid seen_topic_id; /* the topic's id when the reader last checked it */

    struct krc_partition_fetch *next_ready, **back_ready; /* NULL: not ready */
    const struct krc_chunk *chunk;                        /* that its reader reads */
    struct krc_partition_fetch *next, **back;             /* in the list of all partitions */
};

struct krc_fetching {
    struct krc_link *link;
    struct krc_nodes *nodes;
    struct krc_metadata *metadata;
    struct krc_queries *queries;

    struct krc_partition_fetch *list,
        **last; /* in opening order, so partitions of a topic are adjacent */
    size_t count;
    struct krc_index by_partition; /* keys: krc_partition_key */
    struct krc_partition_fetch
        *rotation;      /* the next request starts with this partition; NULL: the first */
    bool unplaced;      /* some partitions may need brokers that are not connected yet... */
    uint64_t placed_at; /* ...as of this metadata generation */
    uint32_t mark;
    uint64_t queue_end;    /* the highest queued_at */
    int64_t dropped_bytes; /* counts records that were received, but not read */
    int64_t wake_ms;       /* when the first partition in backoff may be fetched */
    struct krc_partition_fetch *ready,
        **last_ready; /* partitions that have news for their reader */
    struct krc_session *sessions, **last_session;
    struct krc_index sessions_by_id; /* keys: node ids */
    struct krc_stall full;           /* of buffered.max.bytes */
    bool noted_small_buffer;         /* of any broker */
    char text[300];                  /* krc_fetch_broker's */
};

/* The next fetch starts after the completed ones. */
static inline int64_t krc_fetch_next_offset(const struct krc_partition_fetch *r)
{
    return r->completed_count > 0 ? r->completed[r->completed_count - 1].end : r->wanted;
}

/* How far the broker lets us read; -1: unknown. */
static inline int64_t krc_fetch_visible_end(const struct krc_partition_fetch *r)
{
    return r->fetching->link->settings.read_committed ? r->last_stable_offset : r->high_watermark;
}

/* NULL: the partition is not being read. */
struct krc_partition_fetch *krc_fetch_find(const struct krc_fetching *fetching,
                                           const struct krc_topic *topic, int32_t index);

/* NULL, or the law that does not hold (base/check.h). */
const char *krc_fetch_check(const struct krc_partition_fetch *fetch);

/* Continues at `offset`.  Keeps a completed fetch that has it, and discards everything else. */
void krc_fetch_want(struct krc_partition_fetch *fetch, int64_t offset);

/* Discards all that was fetched, after a seek or a new leader epoch. */
void krc_fetch_discard(struct krc_partition_fetch *fetch);

/* Makes room for one more completed fetch.  False: out of memory. */
bool krc_fetch_reserve(struct krc_partition_fetch *fetch);

/* The oldest completed fetch was read to its end. */
void krc_fetch_drained(struct krc_partition_fetch *fetch);

/* Backs off: the last fetch brought nothing useful. */
void krc_fetch_wait(struct krc_partition_fetch *fetch);

/* The same, but retries immediately the first time: the answer says how to fetch it. */
void krc_fetch_repeat(struct krc_partition_fetch *fetch);

/* A paused partition is not fetched.  It keeps its completed fetches until others need the memory. */
void krc_fetch_pause(struct krc_partition_fetch *fetch, bool paused);

/* The first ready partition; NULL: none. */
static inline struct krc_partition_fetch *krc_fetch_first_ready(const struct krc_fetching *fetching)
{
    return fetching->ready;
}

void krc_fetch_ready(struct krc_partition_fetch *fetch);     /* added at the end */
void krc_fetch_not_ready(struct krc_partition_fetch *fetch); /* removed */

/* A reader takes all that one fetch returned before it goes on with another partition.  `chunk` has
 * the batch that it took last; if the one before was in another, this partition becomes the last of
 * the ready ones.  Then true is returned: run the loop, which sends the next fetch. */
bool krc_fetch_rotate(struct krc_partition_fetch *fetch, const struct krc_chunk *chunk);

/* Explains why it cannot be fetched; returns that error code. */
int krc_fetch_explain(const struct krc_partition_fetch *fetch, krc_error *error);

/* The broker that it is fetched from, as "HOST:PORT"; valid until the next call. */
const char *krc_fetch_broker(const struct krc_partition_fetch *fetch);

/* The request that included it was answered, or lost. */
void krc_fetch_answered(struct krc_partition_fetch *fetch);

#endif
