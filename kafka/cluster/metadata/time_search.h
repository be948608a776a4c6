/*
 * Finds the offset for a time, by as many ListOffsets queries as that takes.
 *
 * A broker answers "no offset" if all records are older, or if the first match is not stable yet:
 * then the end is right.  But it also does if the first segment that had a match has lost it, by
 * deletion or compaction: then the end would skip all later records.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_TIME_SEARCH_H
#define KRC_KAFKA_CLUSTER_METADATA_TIME_SEARCH_H

#include "kafka/cluster/metadata/queries.h"

struct krc_time_search {
    int64_t time_ms;
    bool read_committed;

    enum {
        KRC_SEARCH_TIME,
        KRC_SEARCH_END,
        KRC_SEARCH_NEWEST, /* the record with the largest timestamp */
        KRC_SEARCH_AGAIN,  /* also among unstable records, and those that have arrived since */
        KRC_SEARCH_START,  /* the newest record contradicts the answers */
        KRC_SEARCH_DONE
    } step;
    int64_t newest; /* its offset if it is a match; else -1 */
    int64_t offset; /* DONE: the result */
};

/* Sets `type`, `timestamp` and `read_committed` of the next query. */
void krc_time_search_ask(const struct krc_time_search *search, struct krc_partition_query *query);

/* Takes its answer, and goes to the next step.  Returns the query's error, if that matters. */
int krc_time_search_take(struct krc_time_search *search, const struct krc_partition_query *query,
                         struct krc_link *link) KRC_MUST_USE;

#endif
