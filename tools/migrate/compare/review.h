/*
 * A *review* reads a partition and its copy again, to see whether cleanup explains their
 * differences.  This file has what the steps of a review share.
 */
#ifndef KRC_MIGRATE_COMPARE_REVIEW_H
#define KRC_MIGRATE_COMPARE_REVIEW_H

#include "base/bytes.h"
#include "migrate/compare/policy.h"

/* What a complete reading has found of a side. */
struct krc_reviewed_log {
    int64_t start, records;       /* retention may have moved the start since it was measured */
    bool has_gaps, ends_with_gap; /* as compaction leaves them */
};

struct krc_review {
    struct krc_comparing *c;
    struct krc_compared *compared;
    const struct krc_cleanup_policy *policy;
    struct krc_reviewed_log logs[KRC_SIDES]; /* from each side's latest reading */
    /* How many readings have found another number of records than the reading before. */
    int changes;
};

struct krc_reviewed_record {
    struct krc_record_digest digest; /* the hash of a null key or value is 0 */
    int64_t timestamp_ms;
    int64_t position; /* the size of all batches before this record's batch */
};

/* Returns a negative code, 0 for the next record, or 1 to end the reading. */
typedef int krc_review_fn(void *arg, const struct krc_reviewed_record *record, krc_error *error);

struct krc_review_reading {
    enum krc_side side;
    krc_review_fn *committed, *aborted; /* either may be NULL */
    void *arg;
    int64_t bytes; /* the result: the size of all batches that were read */
};

/* Reads a side from its present log start to the compared end.  Lost offsets set the row's doubt. */
int krc_review_read(struct krc_review *review, struct krc_review_reading *reading) KRC_MUST_USE;

/* Records why cleanup does not explain a difference.  The first reason is kept. */
int krc_review_refuse(struct krc_review *review, const char *format, ...)
    KRC_PRINTF(2, 3) KRC_MUST_USE;

static inline int64_t krc_review_start(const struct krc_review *review, enum krc_side side)
{
    return krc_greatest(review->compared->logs[side].log_start_offset, review->logs[side].start);
}

#endif
