/*
 * The metrics of a partition that follow from its offsets.
 */
#include "base/metrics/stats.h"

/* Returns `to` - `from`, but at least 0; or -1 if either is unknown. */
static int64_t distance(int64_t from, int64_t to)
{
    return from < 0 || to < 0 ? -1 : to > from ? to - from : 0;
}

void krc_stats_update_lag(krc_stats *row)
{
    int64_t saved = row->saved;
    int64_t from = saved >= 0 ? saved : row->values[KRC_STAT_POSITION];
    krc_stats_set(row, KRC_STAT_LAG, distance(from, row->visible_end));
}

void krc_stats_set_position(krc_stats *row, int64_t position)
{
    if (row == NULL)
        return;
    krc_stats_set(row, KRC_STAT_POSITION, position);
    krc_stats_update_lag(row);
}

void krc_stats_set_log(krc_stats *row, const struct krc_log_offsets *log, bool read_committed)
{
    if (row == NULL)
        return;
    int64_t stable = log->last_stable_offset;
    int64_t end = log->log_end_offset >= 0 ? log->log_end_offset : log->high_watermark;
    int64_t undecided = distance(stable, end);
    if (undecided <= 0)
        krc_stats_set(row, KRC_STAT_UNDECIDED_AGE, -1);
    else if (stable != row->values[KRC_STAT_LAST_STABLE] || row->values[KRC_STAT_UNDECIDED_AGE] < 0)
        krc_stats_restart(row, KRC_STAT_UNDECIDED_AGE);
    krc_stats_set(row, KRC_STAT_LOG_START, log->log_start_offset);
    krc_stats_set(row, KRC_STAT_LAST_STABLE, stable);
    krc_stats_set(row, KRC_STAT_END, end);
    krc_stats_set(row, KRC_STAT_UNDECIDED, undecided);
    row->visible_end = read_committed && stable >= 0 ? stable : end;
    krc_stats_set_position(row, row->values[KRC_STAT_POSITION]);
}

void krc_stats_add_account(krc_stats *row, const struct krc_account *before,
                           const struct krc_account *after)
{
    krc_stats_add(row, KRC_STAT_DELIVERED, distance(before->delivered, after->delivered));
    krc_stats_add(row, KRC_STAT_ABORTED, distance(before->aborted, after->aborted));
    krc_stats_add(row, KRC_STAT_CONTROL, distance(before->control, after->control));
    krc_stats_add(row, KRC_STAT_ABSENT, distance(before->absent, after->absent));
    krc_stats_add(row, KRC_STAT_LOST, distance(before->lost, after->lost));
    krc_stats_add(row, KRC_STAT_SKIPPED, distance(before->skipped, after->skipped));
}

void krc_stats_end(krc_stats *row)
{
    krc_stats_set(row, KRC_STAT_UNDECIDED_AGE, -1);
    krc_stats_set(row, KRC_STAT_FETCH_AGE, -1);
}

void krc_stats_unassign(krc_stats *row)
{
    if (row != NULL)
        row->saved = -1;
    krc_stats_set_log(row, &(struct krc_log_offsets){-1, -1, -1, -1}, true);
    krc_stats_set_position(row, -1);
    krc_stats_set(row, KRC_STAT_COMMITTED, -1);
    krc_stats_set(row, KRC_STAT_SINK_UNCOMMITTED, -1);
}
