/*
 * When a backup takes and publishes restore points, and what it says if there are none.
 */
#ifndef KRC_BACKUP_POINTS_SCHEDULE_H
#define KRC_BACKUP_POINTS_SCHEDULE_H

#include "backup/points/recorder.h"

enum { KRC_POINT_EVERY_MS = 3000 };

/* Set the options; the rest begins as zero. */
struct krc_point_schedule {
    struct krc_recorder_options options;
    struct krc_recorder *recorder; /* the owner makes and frees it */
    int64_t begun_ms;              /* by the wall clock */
    int64_t take_ms, publish_ms;   /* when they are due */
    int64_t taking_ms;             /* how long the last point took */
    bool is_proven;                /* the last point that it has published */
    krc_error trouble;             /* the last one */
};

/* Before the replay. */
int krc_schedule_begin(struct krc_point_schedule *schedule, krc_error *error) KRC_MUST_USE;

/* Beside it.  Call them often: they do what is due, and warn of failures. */
void krc_schedule_take(struct krc_point_schedule *schedule);
void krc_schedule_publish(struct krc_point_schedule *schedule);

/* After it has returned `replayed`, and the settings are saved.  Returns enum krc_point_outcome.
 * Only a failure to write to the archive is an error. */
int krc_schedule_end(struct krc_point_schedule *schedule, int replayed,
                     krc_error *error) KRC_MUST_USE;

/* In place of that, if the cluster is gone: publishes what the last commits have made durable. */
void krc_schedule_publish_last(struct krc_point_schedule *schedule);

/* In place of that, if the settings could not be saved. */
void krc_schedule_give_up(struct krc_point_schedule *schedule, const krc_error *why);

#endif
