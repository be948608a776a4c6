/*
 * Compares committed offsets with their logs, through a consumer's handle.  The caller fills topic,
 * partition, topic id and committed offset of each struct krc_lag.
 */
#ifndef KRC_ADMIN_LAG_LAG_H
#define KRC_ADMIN_LAG_LAG_H

#include "admin/lag/lag_probe.h"

/*
 * Measures lags. Reads each partition once for all its groups: backwards to its last record, or
 * with `exact` from the lowest committed offset on. Without the right to read, lags are upper
 * bounds, or with `exact` errors. `krc` has read_committed and no assignments; for a cluster, load the topics first
 * (krc_load_topics). Returned errors concern all partitions: as in krc_list_offsets and krc_poll.
 */
int krc_measure_lag(krc *krc, struct krc_lag *lags, size_t count, bool exact,
                    krc_error *error) KRC_MUST_USE;

/*
 * Like krc_measure_lag without `exact`, for repeated measurements.  From the second measurement on,
 * a lag of more than `read_max` offsets is assumed to have a record; 0: always read.
 */
int krc_measure_lag_again(krc *krc, krc_log_tails *tails, int64_t read_max, struct krc_lag *lags,
                          size_t count, krc_error *error) KRC_MUST_USE;

/* Only fills `range`, `is_recreated`, `error`, and the start and end in `log`, without reading
 * records. */
int krc_locate_committed(krc *krc, struct krc_lag *lags, size_t count,
                         krc_error *error) KRC_MUST_USE;

/* Returns the log end offset, or the high watermark for a cluster, which reports no log end. */
static inline int64_t krc_log_end_of(const struct krc_log_offsets *log)
{
    return log->log_end_offset >= 0 ? log->log_end_offset : log->high_watermark;
}

/* Clamps an offset to the range of the log. */
static inline int64_t krc_nearest_in_log(const struct krc_log_offsets *log, int64_t offset)
{
    int64_t from_start = offset < log->log_start_offset ? log->log_start_offset : offset;
    return from_start > krc_log_end_of(log) ? krc_log_end_of(log) : from_start;
}

#endif
