/* Runs krc_back_up as one round of krc_run_backup (backup/run/). */
#ifndef KRC_BACKUP_BACK_UP_H
#define KRC_BACKUP_BACK_UP_H

#include <krc-admin.h>

#include "backup/points/recorder.h"

/* The functions get the `arg` of the replay's options, in any thread. */
struct krc_backup_round {
    bool may_retake;              /* another round may follow */
    void (*has_begun)(void *arg); /* the archive exists; it may be called often */
    void (*has_published)(void *arg, int64_t point, int64_t time_ms, bool is_proven);
    /* Gets the error of krc_schedule_refusal; it may be called often. */
    void (*is_refused)(void *arg, const krc_error *why);
    /* A topic's records were deleted on purpose, as Kafka Streams does. */
    void (*was_purged)(void *arg, const char *topic);
    /* This and `full_copies` are passed on to the round's recorder. */
    struct krc_confirmation confirmed;
    struct krc_full_copies *full_copies;
    enum krc_point_outcome point; /* the result */
};

/*
 * Runs one round.  `config` must be a backup's configuration (krc_runs_as_backup).  Losses of
 * earlier runs are left to the caller.
 */
int krc_back_up_round(const krc_config *config, const krc_replay_options *options,
                      struct krc_backup_round *round, krc_error *error) KRC_MUST_USE;

#endif
