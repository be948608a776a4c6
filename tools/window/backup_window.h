/* Finds out whether a backup has all of a window of time. */
#ifndef KRC_WINDOW_BACKUP_WINDOW_H
#define KRC_WINDOW_BACKUP_WINDOW_H

#include "admin/settings/retention.h"
#include "archive/reading/partition.h"
#include "backup/points/point.h"

/* The restore points that are nearest to a window, and the newest one. */
enum krc_near_point {
    KRC_BEFORE_START,
    KRC_AFTER_START,
    KRC_AFTER_END,
    KRC_NEWEST,
    KRC_NEAR_POINTS
};

struct krc_backup_window {
    int64_t until; /* as in krc_assign */
    enum krc_kind
        kind; /* of the notes; others than KRC_KIND_WINDOW_UNPROVEN rarely need restore points */
    void (*report)(void *arg, const struct krc_event *note);
    void *arg;
    /* The checks use the remaining fields, which describe the last backup and start that they got. */
    const struct krc_manifest *backup;
    int64_t start_ms;
    int64_t saved_ms; /* the time of the last complete run or point; -1: unknown */
    struct krc_saved_point points[KRC_NEAR_POINTS]; /* empty if there is no such point */
};

/* Reports if the backup may lack the window's last records, or has some in a history that is not read. */
int krc_check_backup_end(struct krc_backup_window *window, const struct krc_log_place *place,
                         int64_t start_ms, krc_error *error) KRC_MUST_USE;

/* Returns an enum krc_overdue: whether retention or a prune may have deleted the window's first records.
 * `offset` was found for `start_ms`. */
int krc_judge_backup_start(struct krc_backup_window *window, const struct krc_log_place *place,
                           int64_t start_ms, int64_t offset, krc_error *error) KRC_MUST_USE;
#define KRC_BACKUP_START_ADVICE "only an older archive can have them"

void krc_backup_window_free(struct krc_backup_window *window);

#endif
