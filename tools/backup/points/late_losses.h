/*
 * Detects records that Kafka compacted or deleted after a point was taken, but before the replay
 * saved them.  No I/O.
 */
#ifndef KRC_BACKUP_POINTS_LATE_LOSSES_H
#define KRC_BACKUP_POINTS_LATE_LOSSES_H

#include "backup/points/point.h"
#include "consumer/config/config.h"
#include "replay/supervisor.h"

/* What has become of one log of the point. */
struct krc_log_since {
    int64_t absent_before;    /* absent offsets, as reported when the point was taken */
    struct krc_durable saved; /* the replay's current report */
    int64_t start, end;       /* of the cluster's log now, if it is suspect; -1: it is gone */
};

/*
 * Whether the cluster must be asked to confirm that the archive has all records that the point
 * needs of this log.
 */
bool krc_log_is_suspect(const struct krc_point_log *log, const struct krc_log_since *since);

/*
 * Adds a doubt to the point if the archive may lack some of its records.  `since` has a row for
 * each log.
 */
void krc_point_check_late_losses(struct krc_saved_point *point, const struct krc_log_since *since);

/*
 * The last proven point, and when the cluster was last seen to match it.  Before that point, the
 * time is the start of the first run.  All zero: unknown.
 */
struct krc_confirmation {
    int64_t point, time_ms;
    bool is_flawless; /* the last run has succeeded, so its point had no doubt about tombstones */
};

/* Sets `may_lack_tombstones`, by the archive's `last` point.  Returns true if the doubt is new. */
bool krc_point_check_tombstones(const struct krc_saved_point *point, struct krc_point_log *log,
                                const struct krc_saved_point *last,
                                struct krc_confirmation confirmed, int64_t now_ms);

#endif
