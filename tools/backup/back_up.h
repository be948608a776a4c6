/* Runs krc_back_up as one round of krc_run_backup (backup/run/). */
#ifndef KRC_BACKUP_BACK_UP_H
#define KRC_BACKUP_BACK_UP_H

#include <krc-admin.h>

#include "backup/points/recorder.h"

/* The callbacks and the result of a round, which is one replay within a backup run.  The callbacks
 * get the `arg` of the replay's options, and may run in any thread. */
struct krc_backup_round {
    /* Another replay may follow in this run, and take the restore point again. */
    bool may_retake;
    /* Called once the archive exists, and possibly again later. */
    void (*has_begun)(void *arg);
    void (*has_published)(void *arg, int64_t point, int64_t time_ms, bool is_proven);
    /* Called, possibly many times, when the cluster keeps refusing the requests for a restore point
     * (krc_schedule_refusal). */
    void (*is_refused)(void *arg, const krc_error *why);
    /* Called when a topic's records were deleted on purpose, as Kafka Streams does. */
    void (*was_purged)(void *arg, const char *topic);
    /* `confirmed` and `full_copies` are passed on to the recorder, which takes the restore
     * points. */
    struct krc_confirmation confirmed;
    struct krc_full_copies *full_copies;
    /* The result: whether the round has saved a restore point, and whether it is proven
     * consistent. */
    enum krc_point_outcome point;
};

/*
 * Runs one round.  `config` must be a backup's configuration (krc_runs_as_backup).  Losses of
 * earlier runs are left to the caller.
 */
int krc_back_up_round(const krc_config *config, const krc_replay_options *options,
                      struct krc_backup_round *round, krc_error *error) KRC_MUST_USE;

#endif
