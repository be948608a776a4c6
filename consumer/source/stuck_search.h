/* Asks a cluster whether the transaction at a partition's last stable offset is stuck (stuck.h). */
#ifndef KRC_CONSUMER_SOURCE_STUCK_SEARCH_H
#define KRC_CONSUMER_SOURCE_STUCK_SEARCH_H

#include "consumer/config/config.h"
#include "consumer/source/stuck.h"
#include "kafka/cluster/cluster.h"

struct krc_stuck_search {
    struct krc_records_examiner examiner; /* must be the first member */
    struct krc_queries *queries;
    const krc_config *config;
    struct krc_partition_query query;
    int64_t stable;
    /* The reader needs the offsets behind the transaction, whoever has written them. */
    bool needs_offsets;
    /* The caller has asked the leader and the coordinators itself, so only the age is missing.  Then
     * `stable` may be the first offset of any open transaction. */
    bool needs_only_age;
    struct krc_txn_evidence evidence;
    enum krc_stuck_step {
        KRC_STUCK_EXAMINING,  /* the batches behind the transaction are being fetched */
        KRC_STUCK_DATING,     /* a recent record before it is being looked up */
        KRC_STUCK_WATCHING,   /* the last stable offset is being requested, until `deadline_ms` */
        KRC_STUCK_ASKING,     /* the coordinators are being asked, and the watching continues */
        KRC_STUCK_RECHECKING, /* they have not called it young, which may be because it has ended */
        KRC_STUCK_HARMLESS,   /* the transaction is young, has ended, or hides nothing */
        KRC_STUCK_PROVEN,
    } step;
    bool is_unlisted; /* no coordinator has shown its producer */
    int64_t began_ms, deadline_ms;
    int64_t sent_ms; /* the newest request for the last stable offset was not sent earlier */
};

/* Prepares a search behind `stable`, up to the high watermark `high`, which is INT64_MAX if it is
 * unknown.  It sends nothing yet. */
struct krc_stuck_search krc_stuck_search_at(struct krc_queries *queries, const krc_config *config,
                                            struct krc_topic *topic, int32_t partition,
                                            int64_t stable, int64_t high);

/* Continues the search, and returns whether it is over.  Until then, the search must not move in memory,
 * and whoever abandons it must drop its query. */
bool krc_stuck_search_advance(struct krc_stuck_search *search);

/* Returns the note for a reader that the transaction has stopped at `position`. */
struct krc_event krc_stuck_search_note(const struct krc_stuck_search *search, int64_t position);

#endif
