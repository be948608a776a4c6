/*
 * A partition of a cluster as a source.
 *
 *   cluster_source.c  the operations, and the answers to the state machine
 *   cluster_fetch.c   the item at a position, from completed fetches
 *   cluster_gaps.c    offsets that the broker does not return
 *   cluster_query.c   queries to brokers, such as ListOffsets
 */
#ifndef KRC_CONSUMER_SOURCE_CLUSTER_SOURCE_H
#define KRC_CONSUMER_SOURCE_CLUSTER_SOURCE_H

#include "kafka/cluster/cluster.h"
#include "txnfilter/txn_fates.h"
#include "consumer/source/time_search.h"

/* What the broker says about offsets for which it returns no records. */
struct krc_tail {
    enum krc_tail_step {
        KRC_TAIL_NONE,
        KRC_TAIL_POLICY,      /* the partition's query is for cleanup.policy... */
        KRC_TAIL_LOCAL_START, /* ...for the local log start... */
        KRC_TAIL_KNOWN,
        KRC_TAIL_EPOCH, /* ...for the leader epoch of its last offset */
    } step;
    uint32_t stage;      /* the probe's stage when the first query was sent */
    unsigned policy;     /* a krc_gap_fact */
    int64_t local_start; /* earlier offsets are in remote storage; -1: unknown */
    /* The epoch of the tail's last offset; a later epoch while the lookup continues. */
    int32_t epoch;
};

struct krc_gap_evidence {
    int64_t traces_to;          /* the end of the last batch that shows compaction; 0: none */
    struct krc_index producers; /* Redpanda: the transactional producers */
    int64_t examined_to;        /* the two fields above cover the responses up to this offset */
    int64_t policy_to;          /* cleanup.policy is newer than the responses that end here */
    struct krc_tail tail;
};

struct krc_cluster_source {
    struct krc_source base;
    struct krc_partition_fetch *fetch;
    uint32_t fetch_generation; /* of `fetch`, when `completed` and `bytes` were set */
    int64_t end;               /* the offset of `until`; -1: not known yet */
    int64_t earlier_end;       /* the end before the leader changed; KRC_NO_END: none */
    /* UNTIL_TIME: the end offset once the end time had passed; -1: it has not passed yet. */
    int64_t present_end;
    /* UNTIL_TIME: the first record at the end time was not found yet, so any batch may have it. */
    bool watches_time;
    int64_t caught_up_at;           /* the offset for which CAUGHT_UP was returned; -1: none */
    bool fetched;                   /* since the last seek, a fetch was answered */
    bool has_new_leader;            /* since the last batch */
    struct krc_time_search *search; /* for the start or the end; NULL: none is under way */
    struct krc_gap_evidence gaps;
    int64_t crossed_to;       /* after the last batch that had the high watermark inside; 0: none */
    int64_t unstable_at;      /* where a response last had records beyond its end; -1: nowhere */
    int repeats;              /* how often in a row this recurred, with a gap before the records */
    int64_t range_start;      /* the log start offset, while the end is requested; -1 */
    struct krc_frame *frame;  /* of the last item; it is kept until the next fetch */
    const uint8_t *completed; /* the batches to which fates.aborted belongs */
    size_t completed_len;     /* their size */
    int64_t previous_offset;  /* the last offset of the previous batch in the response; -1: none */
    size_t claimed;           /* the sum of the sizes in the headers of corrupt batches */
    struct krc_txn_fates fates;
    struct krc_batch_header header; /* of the present batch */
    const uint8_t *bytes;           /* the present batch; NULL: none */
};

/*
 * Creates a source.  The metadata of `topic` has to have the partition.  `owner`: see
 * krc_partition_fetch.
 */
int krc_cluster_source_new(struct krc_source **source, struct krc_cluster *cluster,
                           struct krc_topic *topic, int32_t partition, const krc_config *config,
                           struct krc_codecs *codecs, void *owner, krc_error *error) KRC_MUST_USE;

/* Casts a source, which must be a cluster source. */
static inline struct krc_cluster_source *krc_cluster_source_of(struct krc_source *source)
{
    return (struct krc_cluster_source *)source;
}

/*
 * Sets the topic id that the offsets belong to.  Any other id means that the topic was recreated.
 */
void krc_cluster_source_expect(struct krc_source *source, const struct krc_uuid *topic_id);

/* Pauses or resumes fetching.  The last item stays valid only if the caller holds its chunk. */
void krc_cluster_source_pause(struct krc_source *source, bool paused);

/* ---- Between the four files ----------------------------------------------------------------- */

/*
 * Sends a query, or collects its result.  Returns KRC_ANSWERED with the result in fetch->query,
 * KRC_NOT_YET, or an error.
 */
int krc_source_ask(struct krc_cluster_source *source, struct krc_partition_query wanted,
                   krc_error *error) KRC_MUST_USE;

/* The same for ListOffsets. */
int krc_source_ask_offset(struct krc_cluster_source *source, int64_t timestamp, bool read_committed,
                          int64_t *offset, krc_error *error) KRC_MUST_USE;

/* Discards the facts about an empty tail, which are stale after new records or a new leader. */
void krc_source_forget_tail(struct krc_cluster_source *source);

/* Records whether a batch shows compaction.  Its checksum must have been verified. */
void krc_source_note_compaction(struct krc_cluster_source *source,
                                const struct krc_batch_header *header);

/* Handles an empty tail: the last response at item->from was empty, although the log ends later. */
int krc_cluster_source_tail(struct krc_cluster_source *source, struct krc_item *item,
                            krc_error *error) KRC_MUST_USE;

/* Finds the start offset for a timestamp. */
int krc_source_find_start(struct krc_cluster_source *source, int64_t time_ms, int64_t *offset,
                          krc_error *error) KRC_MUST_USE;
void krc_source_cancel_search(struct krc_cluster_source *source);

/* Sets `end` to the offset of `until`, for a reader at `position`. */
int krc_source_find_end(struct krc_cluster_source *source, int64_t position,
                        krc_error *error) KRC_MUST_USE;

/*
 * Sets `end` if the batch has a visible record at or after the end time.  Call it for each batch
 * while `watches_time` is set.
 */
int krc_source_watch_time(struct krc_cluster_source *source, const struct krc_batch_view *batch,
                          int64_t position, krc_error *error) KRC_MUST_USE;

/* Returns the milliseconds until the end time of a KRC_UNTIL_TIME. */
int64_t krc_source_ms_to_end(const struct krc_cluster_source *source);

/* Operations (source.h). */
const struct krc_batch_header *krc_cluster_source_peek(struct krc_source *source, int64_t position);
int krc_cluster_source_fetch(struct krc_source *source, int64_t position, bool settled,
                             struct krc_buffer *scratch, struct krc_item *item,
                             krc_error *error) KRC_MUST_USE;
int krc_cluster_source_gap(struct krc_source *source, struct krc_item *item, int64_t to,
                           krc_error *error) KRC_MUST_USE;
int krc_cluster_source_fate(struct krc_source *source, const struct krc_batch_header *header,
                            enum krc_txn_fate *fate, krc_error *error) KRC_MUST_USE;
void krc_cluster_source_explain(struct krc_source *source, krc_error *error);

#endif
