/* A replay of segments that also saves groups, settings and restore points. */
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
 * Runs the replay, whose format must be KRC_REPLAY_SEGMENT.  A second thread saves the groups once a
 * minute, and also calls `wants` and `event`.  The groups are saved again at the end, even after a
 * stop.  While a topic fails with KRC_E_TRUNCATED or KRC_E_RECREATED, its saved groups are kept.
 *
 * `round` is NULL for krc replay --with-groups.  With a round, `config` must be a backup's
 * configuration (krc_runs_as_backup), and the losses of earlier runs are left to the caller.
 *
 * Returns the result of krc_save_groups.  With the property "strict", a run without a proven restore
 * point adds one.
 */
int krc_back_up(const krc_config *config, const krc_replay_options *options,
                struct krc_backup_round *round, krc_error *error) KRC_MUST_USE;

/* The same without a round, for partitions that krc_scope_resolve has listed for this range. */
int krc_back_up_resolved(const krc_config *config, const krc_replay_options *options,
                         const struct krc_replay_range *range, krc_error *error) KRC_MUST_USE;

#endif
