/*
 * The values of metrics: a row of totals, and a row for each partition.  Values are atomic, and
 * rows are never removed, so a scrape takes no lock and cannot delay a consumer.
 *
 * The row of totals is the krc_stats of the application.  Functions that change a row do nothing if
 * it is NULL.
 */
#ifndef KRC_BASE_METRICS_STATS_H
#define KRC_BASE_METRICS_STATS_H

#include <stdatomic.h>

#include "base/error.h"
#include "base/metrics/table.h"

struct krc_stats {
    krc_stats *_Atomic next;
    const char *topic; /* a valid topic name, or NULL in the row of totals */
    int32_t partition;
    atomic_llong values[KRC_STAT_COUNT]; /* negative if the metric has no sample */
    atomic_llong visible_end;            /* the offset that lag is measured to; -1: unknown */
    atomic_llong saved;                  /* the offset that it is measured from; -1: the position */
};

extern const enum krc_stat_kind krc_stat_kinds[KRC_STAT_COUNT];

/* Finds or adds the row of a partition.  If `stats` is NULL, so is `*row`. */
int krc_stats_partition(krc_stats *stats, const char *topic, int32_t partition, krc_stats **row,
                        krc_error *error) KRC_MUST_USE;

static inline void krc_stats_add(krc_stats *row, enum krc_stat stat, int64_t more)
{
    if (row != NULL && more != 0)
        atomic_fetch_add_explicit(&row->values[stat], more, memory_order_relaxed);
}

/* Adds to a partition's counter, for a caller that does not keep the row.  `stats` may be NULL. */
static inline void krc_stats_count(krc_stats *stats, const char *topic, int32_t partition,
                                   enum krc_stat stat, int64_t more)
{
    krc_stats *row;
    if (krc_stats_partition(stats, topic, partition, &row, NULL) >= 0)
        krc_stats_add(row, stat, more);
}

static inline void krc_stats_set(krc_stats *row, enum krc_stat stat, int64_t value)
{
    if (row != NULL)
        atomic_store_explicit(&row->values[stat], value, memory_order_relaxed);
}

static inline void krc_stats_count_store_commit(krc_stats *stats, int rc)
{
    krc_stats_add(stats, rc < 0 ? KRC_STAT_STORE_FAILURES : KRC_STAT_STORE_COMMITS, 1);
}

static inline void krc_stats_count_group_commit(krc_stats *stats, int rc)
{
    krc_stats_add(stats, rc < 0 ? KRC_STAT_GROUP_FAILURES : KRC_STAT_GROUP_COMMITS, 1);
}

static inline void krc_stats_set_point(krc_stats *stats, int64_t time_ms)
{
    krc_stats_set(stats, KRC_STAT_POINT_TIME, time_ms);
}

/* Returns the findings that are attached to the row of totals, or NULL. */
const krc_findings *krc_stats_findings(const krc_stats *stats);

/* Resets an age metric, which shows the time since an event, to 0. */
void krc_stats_restart(krc_stats *row, enum krc_stat age);

/* Returns a metric's value, with times in milliseconds instead of seconds.  A negative result means
 * that the metric has no sample. */
int64_t krc_stats_value(const krc_stats *row, enum krc_stat stat);

/* ---- Rows of partitions: base/metrics/partition.c ------------------------------------------------- */

void krc_stats_update_lag(krc_stats *row); /* `row` must not be NULL */
void krc_stats_set_position(krc_stats *row, int64_t position);
void krc_stats_set_log(krc_stats *row, const struct krc_log_offsets *log, bool read_committed);

/* Adds to the counters what a partition's account (its counts of delivered, aborted, lost and other
 * offsets) has gained.  An account that has restarted adds nothing. */
void krc_stats_add_account(krc_stats *row, const struct krc_account *before,
                           const struct krc_account *after);

/* Removes the samples of a partition's age metrics, after reading has ended. */
void krc_stats_end(krc_stats *row);

/*
 * Removes the offsets of a partition that another consumer may now read.  Counters and losses stay.
 */
void krc_stats_unassign(krc_stats *row);

#endif
