/*
 * Finds the offset for a time in a cluster, one query after the other: ListOffsets for a candidate,
 * and then Fetch for the scan of time_rule.h.  Usually one request of each kind is enough.
 *
 * A large batch is not downloaded just to confirm the candidate.  It is too large to be a marker,
 * and a Fetch of zero bytes shows whether an aborted transaction includes its offset.
 *
 * A broker answers "no offset" if all records are older, or if the first match is not stable yet:
 * then the end offset is the right result.  But it gives the same response if the first segment
 * that had a match has lost it, by deletion or compaction: then starting at the end would skip all
 * later records.
 */
#ifndef KRC_CONSUMER_SOURCE_TIME_SEARCH_H
#define KRC_CONSUMER_SOURCE_TIME_SEARCH_H

#include "consumer/source/time_rule.h"
#include "kafka/cluster/cluster.h"

/*
 * Set the three pointers, scan.time_ms and scan.is_start.  The struct must not move during a query.
 */
struct krc_time_search {
    struct krc_records_examiner examiner; /* first member */
    struct krc_queries *queries;
    const krc_config *config;
    struct krc_codecs *codecs;
    struct krc_time_scan scan; /* DONE: has the result; for an end, -1 if there is no candidate */
    int64_t reader_position;   /* for an end: its reader examines the records from here on */

    enum {
        KRC_SEARCH_TIME,
        KRC_SEARCH_END,
        KRC_SEARCH_NEWEST, /* the record with the largest timestamp */
        KRC_SEARCH_AGAIN,  /* the time again, including unstable and newly arrived records */
        KRC_SEARCH_START,  /* the log start, because the newest record contradicts the responses */
        KRC_SEARCH_RECORDS,
        KRC_SEARCH_ABORTED, /* whether a large batch at the candidate may be aborted */
        KRC_SEARCH_POLICY,  /* cleanup.policy, to judge a gap */
        KRC_SEARCH_DONE
    } step;
    /* The offset of the record with the largest timestamp, if it matches; otherwise -1. */
    int64_t newest;
    int64_t began_ms;     /* of the scan */
    unsigned gap_facts;   /* facts that hold for the rest of the log */
    bool is_broker_match; /* the broker has found the time at the candidate */
};

/* Fills in the next query, except for its topic and partition. */
void krc_time_search_ask(struct krc_time_search *search, struct krc_partition_query *query);

/* Processes the query's result, and advances.  Returns the query's error if it fails the search. */
int krc_time_search_take(struct krc_time_search *search,
                         const struct krc_partition_query *query) KRC_MUST_USE;

#endif
