/* Finds out whether a backup has all of a window of time. */
#ifndef KRC_WINDOW_BACKUPS_H
#define KRC_WINDOW_BACKUPS_H

#include "archive/reading/partition.h"

struct krc_backup_window {
    int64_t until;      /* as in krc_assign */
    enum krc_kind kind; /* of the notes */
    void (*report)(void *arg, const struct krc_event *note);
    void *arg;
    const struct krc_manifest *dated; /* the last backup whose runs were looked up */
};

/* Reports if the window ends after the backup's last run, or reaches into a history that is not read. */
int krc_check_backup_window(struct krc_backup_window *window,
                            const struct krc_archived_partition *log, int64_t start_ms,
                            krc_error *error) KRC_MUST_USE;

#endif
