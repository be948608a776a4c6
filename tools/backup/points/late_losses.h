/*
 * Detects records that Kafka compacted or deleted after a point was taken, but before the replay
 * saved them.  No I/O.
 */
#ifndef KRC_BACKUP_POINTS_LATE_LOSSES_H
#define KRC_BACKUP_POINTS_LATE_LOSSES_H

#include "backup/points/point.h"
#include "consumer/config/config.h"
#include "replay/supervisor.h"

/* What has happened to a partition since a restore point was taken. */
struct krc_log_since {
    int64_t absent_before;    /* absent offsets, as reported when the point was taken */
    struct krc_durable saved; /* the replay's current report */
    /* The log's current offsets in the cluster, fetched only if a loss is suspected; -1: the log
     * is gone. */
    int64_t start, end;
};

/*
 * Whether the cluster must be asked to confirm that the archive has all records that the point
 * needs of this log.
 */
bool krc_log_is_suspect(const struct krc_point_log *log, const struct krc_log_since *since);

/* Marks the restore point as unproven if the archive may lack some of its records.  `since` has a
 * row for each log. */
void krc_point_check_late_losses(struct krc_saved_point *point, const struct krc_log_since *since);

/*
 * The last proven point, and when the cluster was last seen to match it.  Before that point, the
 * time is the start of the first run.  All zero: unknown.
 */
struct krc_confirmation {
    int64_t point, time_ms;
    /* The last run succeeded, so its restore point was not suspected of lacking tombstones. */
    bool is_flawless;
};

/* Sets the log's `may_lack_tombstones`, by comparing it with the archive's previous point,
 * `last`.  Returns true if the doubt is new. */
bool krc_point_check_tombstones(const struct krc_saved_point *point, struct krc_point_log *log,
                                const struct krc_saved_point *last,
                                struct krc_confirmation confirmed, int64_t now_ms);

#endif
