/*
 * Takes restore points beside a replay, and holds each back until the replay has made its records
 * durable.  Any thread may call krc_recorder_note and krc_recorder_note_failure; the other calls come
 * from one at a time.
 */
#ifndef KRC_ADMIN_POINTS_RECORDER_H
#define KRC_ADMIN_POINTS_RECORDER_H

#include "consumer/config/config.h"

struct krc_recorder;

struct krc_recorder_options {
    const char *to;
    bool follows; /* so the replay also takes partitions that appear */
    bool (*covers)(void *arg, const struct krc_partition *partition);
    void *arg;
};

/* It copies the configuration, with its interrupt.  Free it after an error, too; NULL is fine. */
int krc_recorder_new(struct krc_recorder **recorder, const krc_config *config,
                     struct krc_recorder_options options, krc_error *error) KRC_MUST_USE;
void krc_recorder_free(struct krc_recorder *recorder);

void krc_recorder_note(struct krc_recorder *recorder, const struct krc_durable *durable);

/* The replay has given up the partition that this names. */
void krc_recorder_note_failure(struct krc_recorder *recorder, const krc_error *failure);

int krc_recorder_take(struct krc_recorder *recorder, krc_error *error) KRC_MUST_USE;

/* How many different partitions its points have had. */
size_t krc_recorder_partitions_seen(const struct krc_recorder *recorder);

/* Waits a few seconds until a replay can read all records of the newest point.  KRC_E_BUSY: some are
 * still behind an open transaction. */
int krc_recorder_await_stable(struct krc_recorder *recorder, krc_error *error) KRC_MUST_USE;

/* Writes the newest point that is durable, and drops those before it.  1: there was one.
 * KRC_E_INCOMPLETE: it is written, but not proven. */
int krc_recorder_publish(struct krc_recorder *recorder, krc_error *error) KRC_MUST_USE;

/* KRC_E_BUSY: no point has become durable, although one was taken this long ago; or none will,
 * because the replay has given up a partition. */
int krc_recorder_check_waiting(struct krc_recorder *recorder, int64_t patience_ms,
                               krc_error *error) KRC_MUST_USE;

#endif
