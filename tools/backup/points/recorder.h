/*
 * Takes restore points beside a replay, and holds each back until the replay has made its records
 * durable.  Any thread may call the functions krc_recorder_note...; the other calls come from one
 * thread at a time.
 *
 * Each member of a group has a recorder, which uses the journals of all members.  No recorder is a
 * leader.
 */
#ifndef KRC_BACKUP_POINTS_RECORDER_H
#define KRC_BACKUP_POINTS_RECORDER_H

#include "backup/points/full_copies.h"
#include "backup/points/late_losses.h"
#include "replay/supervisor.h"

struct krc_recorder;

/* How often a backup with --follow takes a restore point. */
enum { KRC_POINT_EVERY_MS = 3000 };

/* In a backup with --follow, an unproven restore point does not replace a proven point for this
 * long. */
enum { KRC_UNPROVEN_AFTER_MS = 60 * 1000 };

struct krc_recorder_options {
    const char *to;
    bool follows; /* the replay follows the cluster, so it also saves new partitions */
    bool (*covers)(void *arg, const struct krc_partition *partition);
    /* Whether the replay would cover this partition if it began now.  NULL means no. */
    bool (*wants)(void *arg, const struct krc_partition *partition);
    void (*warn)(void *arg, const krc_error *what);
    void *arg;
    const char *group; /* the group whose members share the replay; NULL: none */
    krc_stats *stats;

    /* The remaining fields are for krc_run_backup, where a problem in one topic leaves only that
     * topic unproven. */
    /* Do not save an unproven restore point if another replay in this run may produce a proven
     * point. */
    bool may_retake;
    /* Called when a restore point has been saved.  May be NULL. */
    void (*has_published)(void *arg, int64_t id, int64_t time_ms, bool is_proven);
    /* The last proven point from before this recorder was created. */
    struct krc_confirmation confirmed;
    /* Collects the compacted partitions to save again in full.  It is NULL if no later replay of
     * this run makes such copies. */
    struct krc_full_copies *full_copies;
};

/*
 * Creates a recorder with a copy of the configuration, including its interrupt.  Free it after an
 * error, too; freeing NULL is allowed.
 */
int krc_recorder_new(struct krc_recorder **recorder, const krc_config *config,
                     struct krc_recorder_options options, krc_error *error) KRC_MUST_USE;
void krc_recorder_free(struct krc_recorder *recorder);

void krc_recorder_note(struct krc_recorder *recorder, const struct krc_durable *durable);

/* Records that the replay has given up the partition that `failure` names. */
void krc_recorder_note_failure(struct krc_recorder *recorder, const krc_error *failure);

/* Records that the replay cannot read or write this topic for now.  A NULL `why` ends the pause. */
void krc_recorder_note_pause(struct krc_recorder *recorder, const char *topic,
                             const krc_error *why);

/* Makes every pause of a topic count as lasting from now on.  Call it before the last point. */
void krc_recorder_prepare_last(struct krc_recorder *recorder);

/* When the replay has last read something, by the monotonic clock; 0: not yet. */
int64_t krc_recorder_read_ms(const struct krc_recorder *recorder);

/* Returns how long a backup with --follow waits for a restore point's records to become durable. */
int64_t krc_recorder_patience_ms(const struct krc_recorder *recorder);

/*
 * Takes a point, and queues it for publishing.  An unproven point is dropped if a proven point is
 * recent, unless the backup is ending.
 */
int krc_recorder_take(struct krc_recorder *recorder, krc_error *error) KRC_MUST_USE;

/* Returns a counter that grows when a point has a partition that is new, or recreated. */
size_t krc_recorder_topic_changes(const struct krc_recorder *recorder);

/* Reads the journals to learn how far the group's members have saved, as krc_recorder_take also
 * does. */
int krc_recorder_read_journals(struct krc_recorder *recorder, krc_error *error) KRC_MUST_USE;

/* Waits until a replay can read all records of the newest point: for a few seconds, or in the last round
 * of a backup for as long as a young transaction hides some.  KRC_E_BUSY: they are still hidden. */
int krc_recorder_await_stable(struct krc_recorder *recorder, krc_error *error) KRC_MUST_USE;

enum krc_point_outcome {
    KRC_POINT_NONE, /* no point is durable yet */
    KRC_POINT_PROVEN,
    /* The restore point is not proven to be consistent, and the error says why. */
    KRC_POINT_UNPROVEN,
    KRC_POINT_SPOILED, /* unproven, and not saved because of `may_retake` */
    /* The restore point is waiting for other members of the group.  Only schedule.h returns this
     * value. */
    KRC_POINT_AWAITED,
    /* A healthy backup with --follow was stopped before its first restore point.  Only schedule.h
     * returns this value. */
    KRC_POINT_NOT_YET,
};

/* Saves the newest waiting restore point whose records are durable, unless the archive already has
 * it, and drops the older waiting points. */
int krc_recorder_publish(struct krc_recorder *recorder, krc_error *error) KRC_MUST_USE;

/* Returns whether a backup with --follow should wait for a later restore point, because its last
 * point is recent. */
bool krc_recorder_is_early(struct krc_recorder *recorder);

bool krc_recorder_has_waiting(const struct krc_recorder *recorder);

/* Whether the oldest waiting point lacks nothing but records that the replay has yet to read, perhaps
 * behind a young transaction. */
bool krc_recorder_only_lacks_time(struct krc_recorder *recorder);

/*
 * Fails with KRC_E_BUSY if no point has become durable, although one was taken `patience_ms` ago;
 * or if no point ever will, because the replay has given up a partition.
 */
int krc_recorder_check_waiting(struct krc_recorder *recorder, int64_t patience_ms,
                               krc_error *error) KRC_MUST_USE;

/*
 * Records for later restores why the archive has no point from `since_ms` on.  Does nothing if it
 * has such a point.
 */
int krc_recorder_mark_outdated(struct krc_recorder *recorder, int64_t since_ms,
                               const krc_error *why, krc_error *error) KRC_MUST_USE;

#endif
