/*
 * A replay saves a point's records after the point was taken.  In between, Kafka may compact or delete
 * them.  These functions tell whether it has, without I/O.
 */
#ifndef KRC_BACKUP_POINTS_LATE_LOSSES_H
#define KRC_BACKUP_POINTS_LATE_LOSSES_H

#include "backup/points/point.h"
#include "consumer/config/config.h"
#include "replay/supervisor.h"

/* What has become of one log of the point. */
struct krc_log_since {
    int64_t absent_before;    /* as the replay had reported when the point was taken */
    struct krc_durable saved; /* its report now */
    int64_t start, end;       /* of the cluster's log now, if it is suspect; -1: it is gone */
};

/* Whether only the cluster's log can tell that the archive has all that the point needs of it. */
bool krc_log_is_suspect(const struct krc_point_log *log, const struct krc_log_since *since);

/* Doubts the point if the archive may lack some of its records.  `since` has a row for each log. */
void krc_point_check_late_losses(struct krc_saved_point *point, const struct krc_log_since *since);

/* The last proven point, and when the cluster was last found like it.  Before that point, the time
 * is the start of the first run.  All zero: unknown. */
struct krc_confirmation {
    int64_t point, time_ms;
    bool is_flawless; /* the last run has succeeded, so its point had no doubt about tombstones */
};

/* Sets `may_lack_tombstones`, by the archive's `last` point.  True: that doubt is new. */
bool krc_point_check_tombstones(const struct krc_saved_point *point, struct krc_point_log *log,
                                const struct krc_saved_point *last,
                                struct krc_confirmation confirmed, int64_t now_ms);

#endif
