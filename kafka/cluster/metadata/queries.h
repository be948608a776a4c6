/*
 * Queries about single partitions, resent until there is a response or a final error.  Queries of
 * one kind for one broker are sent in one request.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_QUERIES_H
#define KRC_KAFKA_CLUSTER_METADATA_QUERIES_H

#include "kafka/cluster/metadata/coordinator.h"
#include "kafka/cluster/metadata/topics.h"
#include "kafka/cluster/metadata/txn_lookup.h"

enum krc_query_type {
    KRC_QUERY_OFFSET,    /* ListOffsets to the leader: the offset for `timestamp` */
    KRC_QUERY_EPOCH_END, /* OffsetForLeaderEpoch to the leader: the end of `epoch` */
    KRC_QUERY_COMMITTED, /* OffsetFetch to the coordinator: the group's committed offset */
    KRC_QUERY_CLEANUP,   /* DescribeConfigs to any broker: the topic's cleanup.policy */
    KRC_QUERY_RECORDS,   /* Fetch to the leader: shows `examiner` the batches at `position` */
    KRC_QUERY_TYPES
};

struct krc_partition_query;
struct krc_records_examiner {
    /* Examines the partition's response, which is valid during the call.  Returns false if it
     * contained nothing useful. */
    bool (*examine)(const struct krc_partition_query *query, const struct krc_fetch_partition *p);
    bool needs_more;       /* the examiner needs more than the small first Fetch returns */
    bool needs_no_records; /* needs only the list of aborted transactions */
    bool is_batch_large; /* set by the query if the batch did not fit into the small first Fetch */
    bool seems_remote;   /* set by the query if the broker behaves as it does for remote storage */
    /* After seconds of empty responses, the query fails with KRC_E_INCOMPLETE.  Its caller then asks
     * for the local log start offset, and sets it here: before that offset, the query keeps trying. */
    int64_t local_start;
};

#define KRC_SLOW_REMOTE_ADVICE \
    "check the broker's remote storage, or raise its remote.fetch.max.wait.ms"

struct krc_partition_query {
    enum krc_query_type type;
    struct krc_topic *topic;
    int32_t partition;
    int64_t timestamp;   /* for KRC_QUERY_OFFSET: milliseconds, or a KRC_TIMESTAMP_ constant */
    bool read_committed; /* for KRC_QUERY_OFFSET and KRC_QUERY_RECORDS */
    /* For KRC_QUERY_RECORDS, the offset to fetch from.  For KRC_QUERY_OFFSET, an offset that a
     * leader has reported earlier, or 0. */
    int64_t position;
    struct krc_records_examiner *examiner; /* receives the batches of a KRC_QUERY_RECORDS */
    int32_t epoch; /* the leader epoch whose end a KRC_QUERY_EPOCH_END asks for */
    /* Makes a KRC_QUERY_COMMITTED fail with KRC_E_UNSUPPORTED if the broker cannot report commits
     * that are pending in a transaction. */
    bool stable;

    enum { KRC_QUERY_IDLE, KRC_QUERY_OPEN, KRC_QUERY_SENT, KRC_QUERY_DONE } state;
    struct krc_backoff backoff;
    int64_t asked_ms;
    bool is_put_off;
    bool is_doubted;    /* the last response may be from a broker that is no longer the leader */
    int16_t last_error; /* the error code of the last response */
    bool had_response;  /* the retry is caused by a response, not by a lost request */

    int rc;         /* the result once the query is DONE; krc_query_explain describes an error */
    int64_t offset; /* the offset in the response, or -1 if no offset was found */
    int32_t found_epoch; /* -1: unknown */
    /* For KRC_QUERY_OFFSET, the timestamp of the record at `offset`, or -1 if unknown. */
    int64_t found_timestamp;
    /* For KRC_QUERY_COMMITTED, the topic id in the request, or all zero if the name was sent. */
    struct krc_uuid topic_id;
    /* If not NULL, receives the commit metadata of a KRC_QUERY_COMMITTED, which the caller
     * frees. */
    char **metadata;
    size_t metadata_len; /* it includes any NUL in the metadata, such as librdkafka appends */

    void (*done)(void *owner); /* called when the query is done; may be NULL */
    void *owner;
    const struct krc_query_kind *kind;
    struct krc_partition_query *next, **back;
};

struct krc_queries {
    struct krc_link *link;
    struct krc_nodes *nodes;
    struct krc_metadata *metadata;
    struct krc_coordinators *coordinators;
    const struct krc_query_kind *const *kinds; /* indexed by the type of query */
    struct krc_txn_lookups transactions;

    struct krc_partition_query *open;
    struct krc_query_batch *sent;
    struct krc_stall retry_stall;
    /* A sentence that describes the committed offsets that are pending in transactions, or "". */
    char pending[400];
    struct krc_stall stall;
    int64_t search_note_ms; /* the earliest time for the next progress note of a timestamp search */
    int64_t stuck_note_ms;  /* the earliest time for the next warning of a stuck transaction */
    /* The last topic for which a timestamp search reported a missing permission. */
    const struct krc_topic *unsearchable;
};

/* Returns whether the query probably occupies one of the broker's few threads for remote reads. */
static inline bool krc_query_reads_remote(const struct krc_partition_query *q)
{
    return q->type == KRC_QUERY_RECORDS &&
           (q->examiner->seems_remote || q->position < q->examiner->local_start);
}

/* Starts a query.  The caller must have set its fields up to `stable`.  The newest query is sent
 * first. */
void krc_query_ask(struct krc_queries *queries, struct krc_partition_query *query);

/* Delays a query that was not sent yet until `at_ms`. */
void krc_query_put_off(struct krc_partition_query *query, int64_t at_ms);

/* Cancels the query, whatever its state. */
void krc_query_drop(struct krc_partition_query *query);

/* Writes the error message for a failed query, and returns the query's error code. */
int krc_query_explain(const struct krc_partition_query *query, krc_error *error);

/* Reports a query that is being retried after a response, if it has no owner to report it. */
void krc_queries_look(struct krc_queries *queries, struct krc_stall_scan *scan);

/* Sends what is due; returns when to call again. */
int64_t krc_queries_tick(struct krc_queries *queries);

/* ---- For the kinds of queries -------------------------------------------------------------- */

/* Queries of one kind that were sent to one broker in one request. */
struct krc_query_batch {
    struct krc_queries *queries;
    const struct krc_query_kind *kind;
    struct krc_coordinator *coordinator; /* the destination of KRC_QUERY_COMMITTED */
    /* Queries without a response, sorted by topic and partition. */
    struct krc_partition_query *list;
    size_t count; /* the length of `list` when sent, and later when the response arrived */
    struct krc_partition_query **sorted; /* the list as an array, to search in the response */
    struct krc_query_batch *next, **back;
};

/* How a kind of query is sent and answered. */
struct krc_query_kind {
    const struct krc_api *api;
    /* Returns the API version to use; -1: the broker is too old.  NULL: the highest common
     * version. */
    int16_t (*version)(const struct krc_query_batch *batch, const struct krc_conn *conn);
    /* Returns the lowest API version that supports this query.  NULL: all versions support it. */
    int16_t (*lowest)(const struct krc_partition_query *query);
    /* Builds the request in the link's arena; NULL: out of memory. */
    const void *(*put)(const struct krc_query_batch *batch);
    /* Handles the response.  Queries that it does not include are resent. */
    void (*take)(struct krc_query_batch *batch, const struct krc_response *response);
    bool takes_failures; /* `take` is also called for a lost response */
};

/* Returns the query about a partition in the response; NULL: none, or already answered. */
struct krc_partition_query *krc_query_batch_find(const struct krc_query_batch *batch,
                                                 const struct krc_topic *topic, int32_t partition);

void krc_query_done(struct krc_partition_query *query);
void krc_query_fail(struct krc_partition_query *query, int code, int16_t error_code);
void krc_query_retry(struct krc_queries *queries, struct krc_partition_query *query,
                     int16_t error_code);

#endif
