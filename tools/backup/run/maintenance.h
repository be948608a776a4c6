/*
 * Looks after the archive of a backup, beside its records: keeps the run's record up to date, and
 * prunes.  A thread does that while the backup runs.
 */
#ifndef KRC_BACKUP_RUN_MAINTENANCE_H
#define KRC_BACKUP_RUN_MAINTENANCE_H

#include <stdatomic.h>

#include "backup/run/layout.h"
#include "backup/run/outcome.h"

/* Set the fields up to `is_member`, and zero the rest. */
struct krc_maintenance {
    const char *archive;
    const krc_config *given; /* must outlive this struct */
    struct krc_backup_outcome *outcome;
    /* How long restore points are kept, or 0 to keep them forever. */
    int64_t keep_ms;
    bool follows;
    /* The backup is a group member, so other processes write to the archive too. */
    bool is_member;

    krc_config *config;
    struct krc_storage *storage; /* NULL: the directory does not exist yet */
    struct krc_archive_layout layout;
    struct krc_run_record record;
    bool had_record, has_thread;
    bool had_succeeded; /* the previous run succeeded, and not just through a repair */
    /* When a repair cleared the previous run's failure, or 0. */
    int64_t mended_ms;
    pthread_t thread;
    atomic_bool is_archive, is_ending;
    /* The id of this run's newest restore point, or 0 if it has none yet. */
    _Atomic int64_t newest_point;
    _Atomic int64_t point, confirmed_ms; /* this run's last proven point; 0: none yet */
    /* The earliest times for the next check of the disk space and the next warning, on the
     * monotonic clock. */
    int64_t disk_look_ms, disk_warning_ms;
    /* The times of the last prune and of the next check for missing files, on the monotonic
     * clock. */
    int64_t pruned_ms, look_ms;
    /* When another running member found the loss that the run record shows, or 0. */
    int64_t shared_loss_ms;
    /* The first reason why the newest restore point would not restore completely, not counting
     * unproven consistency.  Its code is KRC_OK if there is no such reason. */
    krc_error flaw;
};

/* Reads the layout, and records that a run has begun if there is an archive.  Close it after an error,
 * too. */
int krc_maintenance_open(struct krc_maintenance *maintenance, krc_error *error) KRC_MUST_USE;
void krc_maintenance_close(struct krc_maintenance *maintenance);

/* Before the first round: creates the directory, and starts the thread. */
int krc_maintenance_start(struct krc_maintenance *maintenance, krc_error *error) KRC_MUST_USE;

/* Records that the cluster matched this point at `time_ms`.  Any thread may call it. */
void krc_maintenance_note_point(struct krc_maintenance *maintenance, int64_t point, int64_t time_ms,
                                bool is_proven);

/* After the last round: reports losses that no run has reported, checks the newest point, prunes,
 * and records the result, which it returns. */
int krc_maintenance_finish(struct krc_maintenance *maintenance, krc_error *error) KRC_MUST_USE;

#endif
