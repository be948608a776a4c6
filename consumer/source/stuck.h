/*
 * Decides whether an open transaction is stuck, for readers, restore points and krc txns alike.
 *
 * Producers may set any timestamp, so an old first record proves nothing: a backfill has those too.
 * Markers and LogAppendTime batches carry the broker's time, and the transaction began before them.
 * Only a coordinator knows the transaction's own timeout, within which it is young at any age.
 */
#ifndef KRC_CONSUMER_SOURCE_STUCK_H
#define KRC_CONSUMER_SOURCE_STUCK_H

#include "base/error.h"
#include "kafka/records/batch.h"

/* How far krc reads behind a transaction: usually, and if all that was its own and nothing dates it. */
enum { KRC_EVIDENCE_BYTES = 1 << 20, KRC_OWN_EVIDENCE_BYTES = 1 << 30 };

struct krc_txn_report;

/* What the batches from the last stable offset on have shown so far. */
struct krc_txn_evidence {
    int64_t next, end; /* the offsets that are not examined yet */
    int64_t bytes;
    int64_t producer_id;
    int64_t own_ms;    /* the timestamp of the transaction's first record, or -1 */
    int64_t broker_ms; /* the time of the first batch that a broker has stamped, or -1 */
    int64_t seen_ms;   /* since when a run that keeps watching has seen it open, or -1 */
    bool has_others;   /* a batch does not belong to the transaction */
    bool reads_on;     /* up to KRC_OWN_EVIDENCE_BYTES, or another batch */
};

enum krc_txn_age {
    KRC_TXN_YOUNG,
    KRC_TXN_STUCK,
    KRC_TXN_AGE_UNKNOWN, /* it is young if a recent record precedes it, or if it ends soon */
};

static inline struct krc_txn_evidence krc_evidence_between(int64_t stable, int64_t end)
{
    return (struct krc_txn_evidence){stable,          end,          .producer_id = -1, .own_ms = -1,
                                     .broker_ms = -1, .seen_ms = -1};
}

bool krc_evidence_needs_more(const struct krc_txn_evidence *evidence);

/* Adds the next batch, unless it ends before `next`. */
void krc_evidence_add(struct krc_txn_evidence *evidence, const struct krc_batch_header *batch);

/* Returns whether nothing committed can be missing, because only the transaction's own records follow. */
static inline bool krc_evidence_hides_nothing(const struct krc_txn_evidence *evidence)
{
    return evidence->next >= evidence->end && !evidence->has_others;
}

enum krc_txn_age krc_evidence_age(const struct krc_txn_evidence *evidence, int64_t now_ms,
                                  int64_t stuck_ms);

/* Returns whether a coordinator's report describes this transaction, and its timeout is not over. */
bool krc_is_within_timeout(const struct krc_txn_evidence *evidence,
                           const struct krc_txn_report *report, int64_t now_ms);

/* Returns whether a producer's timestamp is further ahead than a slightly wrong clock explains. */
bool krc_timestamp_is_future(int64_t timestamp_ms, int64_t now_ms);

/* Returns whether it is from the last `stuck_ms`, and not from the future. */
bool krc_timestamp_is_recent(int64_t timestamp_ms, int64_t now_ms, int64_t stuck_ms);

/* Writes the message for a reader that a stuck transaction has stopped at `position`. */
void krc_describe_stuck(const struct krc_txn_evidence *evidence, int64_t position, int64_t now_ms,
                        char *text, size_t size);

#endif
