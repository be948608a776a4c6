/*
 * A partition of a cluster as a source.
 *
 *   cluster_source.c  the operations, and the answers to the state machine
 *   cluster_fetch.c   shows and takes the batches of completed fetches
 *   cluster_wait.c    what to do if there is no batch to show
 *   cluster_damage.c  corrupt batches
 *   cluster_time.c    starts and ends by time
 *   cluster_gaps.c    offsets that the broker does not return
 *   cluster_inquiry.c what the log itself shows about those offsets
 *   cluster_hidden.c  records that an open transaction hides from an end time
 *   cluster_blocked.c a stuck transaction in the reader's way
 *   cluster_batch.c   where the next batch begins, to tell compaction from a truncation
 *   cluster_query.c   queries to brokers, such as ListOffsets
 */
#ifndef KRC_CONSUMER_SOURCE_CLUSTER_SOURCE_H
#define KRC_CONSUMER_SOURCE_CLUSTER_SOURCE_H

#include "kafka/cluster/cluster.h"
#include "txnfilter/txn_fates.h"
#include "consumer/source/stuck_search.h"
#include "consumer/source/time_search.h"

/* What the broker says about offsets for which it returns no records. */
struct krc_tail {
    enum krc_tail_step {
        KRC_TAIL_NONE,
        KRC_TAIL_POLICY,      /* cleanup.policy is being requested */
        KRC_TAIL_LOCAL_START, /* the local log start offset is being requested */
        KRC_TAIL_LOG_START,   /* the first batches of the log are being fetched */
        KRC_TAIL_KNOWN,
        KRC_TAIL_EPOCH, /* the leader epoch of the last missing offset is being requested */
    } step;
    uint32_t stage;      /* the probe's stage when the first query was sent */
    unsigned policy;     /* the topic's cleanup.policy, as an enum krc_gap_fact */
    int64_t local_start; /* earlier offsets are in remote storage; -1: unknown */
    /* The leader epoch of the last offset for which the broker returns no records.  While the
     * lookup continues, it is a later epoch. */
    int32_t epoch;
};

/* What the log shows about gaps when the broker does not report cleanup.policy. */
struct krc_gap_inquiry {
    struct krc_records_examiner examiner; /* must be the first member */
    struct krc_cluster_source *source;
    int64_t from; /* the first offset of the gap that `step` and `is_keyless` are about; -1: none */
    enum {
        KRC_INQUIRY_LOCAL_START,
        KRC_INQUIRY_RESPONSE,
        KRC_INQUIRY_LOG_START,
        KRC_INQUIRY_BEFORE, /* the batch before the gap is being fetched */
        KRC_INQUIRY_DONE,
    } step;
    bool is_keyless; /* a batch next to the gap contains a record without a key */
    bool has_sampled_start;
    int64_t local_start;  /* earlier offsets are in remote storage */
    int64_t cleaned_from; /* gaps from this offset on are due to compaction; INT64_MAX: none */
};

#define KRC_NEW_GAP_INQUIRY ((struct krc_gap_inquiry){.from = -1, .cleaned_from = INT64_MAX})

struct krc_gap_evidence {
    int64_t traces_to;          /* the end of the last batch that shows compaction; 0: none */
    struct krc_index producers; /* the transactional producers seen so far; only for Redpanda */
    int64_t examined_to; /* `traces_to` and `producers` cover the responses up to this offset */
    /* cleanup.policy was requested after all responses up to this offset had arrived. */
    int64_t policy_to;
    struct krc_tail tail;
    struct krc_gap_inquiry inquiry;
};

/* With KRC_UNTIL_TIME, what is known of the offsets beyond `present_end`. */
struct krc_unstable_end {
    int64_t high;    /* the high watermark when that end was found; 0: nothing is left to check */
    int64_t seen_ms; /* when that was */
    int64_t deadline_ms; /* until when the reader waits for open transactions; 0: not set yet */
    /* Later records are not waited for.  It is `high` when the deadline was set, and then, once, when
     * the transactions of that moment have ended, so that all their records count. */
    int64_t horizon;
    bool has_final_horizon;
    struct krc_hidden_search *search;
    int64_t hidden_to; /* older records up to this offset were not read; 0: there are none */
};

struct krc_batch_search {
    struct krc_records_examiner examiner; /* must be the first member */
    enum {
        KRC_BATCH_SEARCH_NEW,
        KRC_BATCH_SEARCH_FETCH,
        KRC_BATCH_SEARCH_LOG_START,   /* the offset was out of range */
        KRC_BATCH_SEARCH_LOCAL_START, /* responses stay empty, perhaps because of remote storage */
        KRC_BATCH_SEARCH_DONE,
    } step;
    int64_t from;        /* the offset to fetch from */
    int64_t base_offset; /* the result, unless a later response changes it */
};

struct krc_cluster_source {
    struct krc_source base;
    struct krc_partition_fetch *fetch;
    /* The value of fetch->fetch_generation when `completed` and `bytes` were set. */
    uint32_t fetch_generation;
    int64_t end;         /* the offset at which reading stops, or -1 if not known yet */
    int64_t end_high;    /* the high watermark when KRC_PRESENT_END was looked up, or 0 */
    int64_t earlier_end; /* the value of `end` before the leader changed, or KRC_NO_END */
    /* With KRC_UNTIL_TIME, the log's end offset once the end time has passed, and -1 until then. */
    int64_t present_end;
    /* With KRC_UNTIL_TIME, the first record at or after the end time was not found yet, so each
     * batch must be checked for it. */
    bool watches_time;
    struct krc_unstable_end unstable;
    /* The search behind an open transaction that blocks the reader, or NULL. */
    struct krc_stuck_search *blocker;
    int64_t caught_up_at; /* the offset for which CAUGHT_UP was returned; -1: none */
    bool fetched;         /* a fetch response has arrived since the last seek */
    bool has_new_leader;  /* the leader has changed since the last batch was read */
    /* The running search for the offset of the start time or the end time, or NULL. */
    struct krc_time_search *search;
    struct krc_batch_search batch_search;
    struct krc_gap_evidence gaps;
    /* The offset after the last batch that straddled the high watermark, or 0. */
    int64_t crossed_to;
    /* The position at which a response last had records beyond its own last stable offset or high
     * watermark, or -1. */
    int64_t unstable_at;
    /* How often in a row the fetch at `unstable_at` has again returned a gap up to the high
     * watermark, followed by records. */
    int repeats;
    /* Keeps the log start offset while the end offset is being requested, and is otherwise -1. */
    int64_t range_start;
    /* The response that holds the last item.  It is kept until the next fetch. */
    struct krc_frame *frame;
    /* The batches of the response whose list of aborted transactions is in fates.aborted. */
    const uint8_t *completed;
    size_t completed_len;      /* the size of `completed` in bytes */
    int64_t previous_offset;   /* the last offset of the previous batch in the response; -1: none */
    struct krc_bytes previous; /* that batch */
    size_t claimed;            /* the sum of the sizes in the headers of corrupt batches */
    struct krc_txn_fates fates;
    struct krc_batch_header header; /* the header of the current batch */
    const uint8_t *bytes;           /* the current batch, or NULL */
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

/* Continues a source that no poll has served for a while.  It reports the end of the log again. */
void krc_cluster_source_continue(struct krc_source *source);

/* Returns whether an open transaction has ended the source before its end offset or time, and describes
 * that in `cause`. */
bool krc_source_ends_short(const struct krc_cluster_source *source, int64_t position,
                           struct krc_event *cause);

/* ---- Between these files -------------------------------------------------------------------- */

/* Sends a query in place of the one that is under way. */
void krc_source_begin_query(struct krc_cluster_source *source,
                            const struct krc_partition_query *wanted);

/*
 * Sends a query, or collects its result.  Returns KRC_ANSWERED with the result in fetch->query,
 * KRC_NOT_YET, or an error.
 */
int krc_source_ask(struct krc_cluster_source *source, struct krc_partition_query wanted,
                   krc_error *error) KRC_MUST_USE;

/* Like krc_source_ask, for a ListOffsets query. */
int krc_source_ask_offset(struct krc_cluster_source *source, int64_t timestamp, bool read_committed,
                          int64_t *offset, krc_error *error) KRC_MUST_USE;

/* Finds the end offset that the isolation level shows now. */
int krc_source_find_present_end(struct krc_cluster_source *source, int64_t *end,
                                krc_error *error) KRC_MUST_USE;

/* Returns whether the leader epoch or the topic's id has changed since the last notice. */
static inline bool krc_source_has_notice(const struct krc_cluster_source *s)
{
    return s->fetch->new_epoch || !krc_uuid_equal(&s->fetch->topic->id, &s->fetch->seen_topic_id);
}

/* Moves on in the first completed fetch. */
static inline void krc_source_pass_bytes(struct krc_cluster_source *s, size_t size)
{
    struct krc_bytes *records = &s->fetch->completed[0].records;
    s->completed = records->data += size;
    records->len -= size;
}

/* Whether a gap before the batch would reach the high watermark, which may be inside a batch. */
static inline bool krc_source_skips_to_the_end(const struct krc_cluster_source *s, int64_t position)
{
    int64_t end = s->fetch->completed[0].high_watermark;
    return s->header.base_offset > position && s->header.base_offset >= end && end >= 0;
}

/* Handles the lack of a batch at item->from.  The item must be a WAIT, and may stay one. */
int krc_source_await_batch(struct krc_cluster_source *source, struct krc_item *item,
                           krc_error *error) KRC_MUST_USE;

/* Handles a batch that is beyond its own response's last stable offset or high watermark. */
int krc_source_fetch_again(struct krc_cluster_source *source, struct krc_item *item,
                           krc_error *error) KRC_MUST_USE;

/* If the current batch overlaps one neighbour and leaves a gap to the other, its base offset is
 * damaged.  Returns the base offset of the next batch in that case, and otherwise -1. */
int64_t krc_source_contradicting_offset(const struct krc_cluster_source *source, int64_t position);

/* Reports that the offsets of the current batch are wrong, because `what` is at `offset`. */
int krc_source_refuse_offsets(const struct krc_cluster_source *source, const char *what,
                              int64_t offset, krc_error *error) KRC_MUST_USE;

/* Skips the current batch, which has failed with `rc`, if corruption may be skipped.  `last_offset`
 * is where it ends, or -1 if that is unknown. */
int krc_source_skip_broken(struct krc_cluster_source *source, int64_t last_offset, int rc,
                           struct krc_item *item, krc_error *error) KRC_MUST_USE;

/* Discards what is known about offsets at the log's end for which the broker returned no records.
 * These facts are stale after new records or a new leader. */
void krc_source_forget_tail(struct krc_cluster_source *source);

/* Records the last valid batch of a response that shows compaction, in `gaps.traces_to`. */
void krc_source_find_traces(struct krc_cluster_source *source, struct krc_bytes records);

/* Collects the evidence about the gap from `from` to the current batch, in `gaps.inquiry`. */
int krc_source_inquire(struct krc_cluster_source *source, int64_t from,
                       krc_error *error) KRC_MUST_USE;

/* Looks once for compaction at the start of the log, if the log starts before `from`.  Returns
 * KRC_ANSWERED or KRC_NOT_YET. */
int krc_source_sample_log_start(struct krc_cluster_source *source, int64_t from) KRC_MUST_USE;

/* Handles an empty tail: the last response at item->from was empty, although the log ends later. */
int krc_cluster_source_tail(struct krc_cluster_source *source, struct krc_item *item,
                            krc_error *error) KRC_MUST_USE;

/* Finds the start offset for a timestamp. */
int krc_source_find_start(struct krc_cluster_source *source, int64_t time_ms, int64_t *offset,
                          krc_error *error) KRC_MUST_USE;
void krc_source_cancel_search(struct krc_cluster_source *source);

/* Sets `end` to the offset of `until`, for a reader at `position`, as far as it is known yet. */
int krc_source_find_end(struct krc_cluster_source *source, int64_t position,
                        krc_error *error) KRC_MUST_USE;

/* Returns whether reading ends at a timestamp that no record has reached yet. */
static inline bool krc_source_awaits_time(const struct krc_cluster_source *s)
{
    return s->end == KRC_NO_END && krc_until_is_time(s->base.until);
}

int krc_source_wait_for_time(struct krc_cluster_source *source, krc_error *error) KRC_MUST_USE;

/*
 * Sets `end` if the batch has a visible record at or after the end time.  Call it for each batch
 * while `watches_time` is set.
 */
int krc_source_watch_time(struct krc_cluster_source *source, const struct krc_batch_view *batch,
                          int64_t position, krc_error *error) KRC_MUST_USE;

/* Returns whether an open transaction, and not a record's time, has set the reader's end. */
static inline bool krc_source_ends_at_transaction(const struct krc_cluster_source *s)
{
    return s->watches_time && s->end >= 0 && s->end == s->present_end && s->unstable.high > s->end;
}

/* Call it when the reader has reached such an end.  If older records lie beyond it, this function
 * records that; or it waits for the transaction, and then sets `end` to -1. */
int krc_source_check_hidden(struct krc_cluster_source *source, int64_t position,
                            krc_error *error) KRC_MUST_USE;
void krc_source_cancel_hidden_search(struct krc_cluster_source *source);

/* Call it while a reader waits for its end offset, or has been blocked for long.  If a stuck transaction
 * is in the way, this function moves `end` to `position` in the first case, and warns in the second. */
int krc_source_watch_blocker(struct krc_cluster_source *source, int64_t position, bool awaits_end,
                             krc_error *error) KRC_MUST_USE;
void krc_source_cancel_stuck_search(struct krc_cluster_source *source);

static inline bool krc_source_is_stuck(const struct krc_cluster_source *s)
{
    return s->blocker != NULL && s->blocker->step == KRC_STUCK_PROVEN;
}

/* Returns the milliseconds until the end time of a KRC_UNTIL_TIME. */
int64_t krc_source_ms_to_end(const struct krc_cluster_source *source);

/* These functions implement struct krc_source_ops (source.h). */
const struct krc_batch_header *krc_cluster_source_peek(struct krc_source *source, int64_t position,
                                                       enum krc_peek purpose);
int krc_cluster_source_show(struct krc_source *source, bool settled, struct krc_item *item,
                            krc_error *error) KRC_MUST_USE;
int krc_cluster_source_take(struct krc_source *source, struct krc_item *item, int rc,
                            krc_error *error) KRC_MUST_USE;
int krc_cluster_source_next_batch(struct krc_source *source, int64_t from, int64_t *base_offset,
                                  krc_error *error) KRC_MUST_USE;
int krc_cluster_source_gap(struct krc_source *source, struct krc_item *item, int64_t to,
                           krc_error *error) KRC_MUST_USE;
void krc_cluster_source_explain(struct krc_source *source, krc_error *error);

#endif
