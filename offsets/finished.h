/*
 * Summarises which records of a partition the application has finished between two seeks.  The
 * summary may include records that were not finished, but never lacks one that was.
 */
#ifndef KRC_OFFSETS_FINISHED_H
#define KRC_OFFSETS_FINISHED_H

#include <stdint.h>

/* The offsets [from, to).  A zeroed interval is empty. */
struct krc_interval {
    int64_t from, to;
};

struct krc_finished {
    struct krc_interval in_order; /* records that were finished after all earlier ones */
    struct krc_interval ahead;    /* records that were finished before an earlier one */
    struct krc_interval late;     /* records that had been delivered before the last seek */
};

/* Widens an interval, so that it includes [from, to). */
static inline void krc_interval_add(struct krc_interval *interval, int64_t from, int64_t to)
{
    if (from >= to)
        return;
    if (from < interval->from || interval->from == interval->to)
        interval->from = from;
    if (to > interval->to)
        interval->to = to;
}

/* Returns the interval's first offset that is not below `offset`, or INT64_MAX. */
static inline int64_t krc_interval_first(struct krc_interval interval, int64_t offset)
{
    int64_t first = interval.from > offset ? interval.from : offset;
    return first < interval.to ? first : INT64_MAX;
}

#endif
