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
    struct krc_records_examiner examiner; /* must be the first member */
    struct krc_queries *queries;
    const krc_config *config;
    struct krc_codecs *codecs;
    /* Has the result once the search is DONE.  The result for an end time is -1 if the broker has
     * found no offset. */
    struct krc_time_scan scan;
    /* In a search for an end time, the position of the partition's reader, which checks the records
     * from this offset on by itself. */
    int64_t reader_position;

    enum {
        KRC_SEARCH_TIME,
        KRC_SEARCH_END,
        KRC_SEARCH_NEWEST, /* look up the record with the largest timestamp */
        /* Look up the time again, now including unstable and newly arrived records. */
        KRC_SEARCH_AGAIN,
        /* Look up the log start offset, because the newest record contradicts the broker's
         * responses. */
        KRC_SEARCH_START,
        KRC_SEARCH_RECORDS,
        /* Check whether the large batch at the offset that the broker has found may be aborted. */
        KRC_SEARCH_ABORTED,
        KRC_SEARCH_POLICY,      /* request cleanup.policy, to decide what a gap means */
        KRC_SEARCH_LOCAL_START, /* find out whether remote storage explains empty responses */
        KRC_SEARCH_DONE
    } step;
    /* The offset of the record with the largest timestamp, if it matches; otherwise -1. */
    int64_t newest;
    int64_t began_ms;     /* when the scan of records began */
    unsigned gap_facts;   /* flags of enum krc_gap_fact that hold for the rest of the log */
    bool is_broker_match; /* scan.candidate is the offset that the broker has found for the time */
};

/* Fills in the next query, except for its topic and partition. */
void krc_time_search_ask(struct krc_time_search *search, struct krc_partition_query *query);

/* Processes the query's result, and advances.  Returns the query's error if it fails the search. */
int krc_time_search_take(struct krc_time_search *search,
                         const struct krc_partition_query *query) KRC_MUST_USE;

#endif
