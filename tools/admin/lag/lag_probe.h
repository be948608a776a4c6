/*
 * Reads as little of a log as needed to tell whether its groups have records left.
 */
#ifndef KRC_ADMIN_LAG_LAG_PROBE_H
#define KRC_ADMIN_LAG_LAG_PROBE_H

#include <krc-admin.h>

/* A cache of what was read at the ends of logs, so that later measurements need not read it
 * again. */
typedef struct krc_log_tails krc_log_tails;

krc_log_tails *krc_log_tails_new(void); /* NULL: out of memory */
void krc_log_tails_free(krc_log_tails *tails);

/*
 * Fills `offsets`, `records` and `is_upper_bound`, or `error`.  The lags are sorted by partition
 * and committed offset, and have the offsets of their logs.  `tails` may be NULL.
 */
int krc_probe_lags(krc *handle, struct krc_lag **lags, size_t count, bool exact,
                   krc_log_tails *tails, int64_t read_max, krc_error *error) KRC_MUST_USE;

/* Orders pointers to lags by topic and partition, for qsort. */
int krc_lag_by_partition(const void *left, const void *right);

#endif
