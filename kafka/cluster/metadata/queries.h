/*
 * Queries about single partitions, resent until there is a response or a final error.  Queries of
 * one kind for one broker are sent in one request.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_QUERIES_H
#define KRC_KAFKA_CLUSTER_METADATA_QUERIES_H

#include "kafka/cluster/metadata/coordinator.h"
#include "kafka/cluster/metadata/topics.h"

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
    bool needs_more;       /* needs more than the few bytes that a first request asks for */
    bool needs_no_records; /* needs only the list of aborted transactions */
    bool is_batch_large;   /* output: a first request got no batch, because the batch did not fit */
};

struct krc_partition_query {
    enum krc_query_type type;
    struct krc_topic *topic;
    int32_t partition;
    int64_t timestamp;   /* OFFSET: KRC_TIMESTAMP_..., or milliseconds */
    bool read_committed; /* OFFSET, RECORDS */
    /* OFFSET: an offset that a leader has reported, or 0.  RECORDS: the offset to fetch from. */
    int64_t position;
    struct krc_records_examiner *examiner; /* RECORDS */
    int32_t epoch;                         /* EPOCH_END */
    bool stable; /* COMMITTED: fail with KRC_E_UNSUPPORTED if the broker cannot report pending
                    commits */

    enum { KRC_QUERY_IDLE, KRC_QUERY_OPEN, KRC_QUERY_SENT, KRC_QUERY_DONE } state;
    struct krc_backoff backoff;
    int64_t asked_ms;
    bool is_put_off;
    bool is_doubted;    /* the last response may be from a broker that is no longer the leader */
    int16_t last_error; /* of the last response */
    bool had_response;  /* the retry is caused by a response, not by a lost request */

    int rc;                  /* DONE: KRC_OK, or an error (krc_query_explain) */
    int64_t offset;          /* -1: none */
    int32_t found_epoch;     /* -1: unknown */
    int64_t found_timestamp; /* OFFSET: the timestamp of the record at `offset`; -1: unknown */
    struct krc_uuid
        topic_id;    /* COMMITTED: the id used in the request; all zero: the name was used */
    char **metadata; /* COMMITTED: receives the metadata text, to be freed; NULL: not needed */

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
    const struct krc_query_kind *const *kinds; /* by type */

    struct krc_partition_query *open;
    struct krc_query_batch *sent;
    struct krc_stall retry_stall;
    char pending[400]; /* committed offsets in open transactions, as a sentence; "": none */
    struct krc_stall stall;
    int64_t search_note_ms; /* the earliest time for the next progress note of a timestamp search */
    /* The last topic for which a timestamp search reported a missing permission. */
    const struct krc_topic *unsearchable;
};

/* Starts a query, whose fields up to `stable` are set.  The newest one is sent first. */
void krc_query_ask(struct krc_queries *queries, struct krc_partition_query *query);

/* Delays a query that was not sent yet until `at_ms`. */
void krc_query_put_off(struct krc_partition_query *query, int64_t at_ms);

/* Cancels the query, whatever its state. */
void krc_query_drop(struct krc_partition_query *query);

/* Explains `rc`, and returns it. */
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
    struct krc_coordinator *coordinator; /* COMMITTED: the receiver */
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
