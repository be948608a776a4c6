/* Decides when a backup takes and publishes restore points, and reports if it gets no point. */
#ifndef KRC_BACKUP_POINTS_SCHEDULE_H
#define KRC_BACKUP_POINTS_SCHEDULE_H

#include "backup/points/recorder.h"

/* A step that has failed each time since `since_ms`.  Both times are by the monotonic clock. */
struct krc_failing_step {
    /* When the step began to fail, or 0 if its last attempt succeeded. */
    int64_t since_ms;
    int64_t told_ms; /* when the failure was last noted in the archive; at first `since_ms` */
};

/* Set the options; the rest starts zeroed. */
struct krc_point_schedule {
    struct krc_recorder_options options;
    /* The schedule's user creates and frees the recorder. */
    struct krc_recorder *recorder;
    /* When the schedule began, in wall-clock time. */
    int64_t begun_ms;
    int64_t take_ms, publish_ms; /* when to take the next point, and when to publish next */
    int64_t taking_ms;           /* how long the last point took */
    bool is_proven;              /* the last published point is proven to be consistent */
    /* Asks the replay to commit soon; see struct krc_supervisor. */
    _Atomic bool wants_commit;
    int64_t unproven_since_ms, asked_after_ms; /* see ask_for_commit */
    krc_error trouble;                         /* the last error */
    struct krc_failing_step taking, publishing;
};

/* Starts the schedule.  Call it before the replay. */
int krc_schedule_begin(struct krc_point_schedule *schedule, krc_error *error) KRC_MUST_USE;

/* These functions take and publish a restore point if it is time to do so, and warn of failures.
 * Call them often while the replay runs. */
void krc_schedule_take(struct krc_point_schedule *schedule);
void krc_schedule_publish(struct krc_point_schedule *schedule);

/*
 * Replaces krc_schedule_publish if the settings of a new topic could not be saved.
 * `read_before_ms` is what krc_recorder_read_ms has returned before that attempt.
 */
void krc_schedule_hold_back(struct krc_point_schedule *schedule, int64_t read_before_ms,
                            const krc_error *why);

/* Returns the error if the cluster has refused the requests for restore points for a minute, which
 * needs an operator's action.  Otherwise returns NULL. */
const krc_error *krc_schedule_refusal(const struct krc_point_schedule *schedule);

/*
 * Saves the last points.  Call it after the replay has returned `replayed`, and the settings are
 * saved.  Returns enum krc_point_outcome.  Only a failure to write to the archive is an error.
 */
int krc_schedule_end(struct krc_point_schedule *schedule, int replayed,
                     krc_error *error) KRC_MUST_USE;

/*
 * Publishes what the last commits have made durable.  Call it instead of krc_schedule_end if the
 * cluster is gone.
 */
void krc_schedule_publish_now(struct krc_point_schedule *schedule);

/* Replaces krc_schedule_end if the settings could not be saved. */
void krc_schedule_give_up(struct krc_point_schedule *schedule, const krc_error *why);

#endif
