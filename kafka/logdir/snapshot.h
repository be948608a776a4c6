/*
 * The newest producer snapshot of a log.  OFFSET.snapshot has the state of all producers before
 * OFFSET.
 */
#ifndef KRC_KAFKA_LOGDIR_SNAPSHOT_H
#define KRC_KAFKA_LOGDIR_SNAPSHOT_H

#include "base/buffer.h"
#include "kafka/logdir/log.h"

struct krc_snapshot {
    int64_t offset;
    int32_t count; /* the number of producers, which krc_snapshot_producer reads from `file` */
    struct krc_buffer file; /* the snapshot's bytes, which the caller frees */
};

/* Loads the newest snapshot.  Returns 1 on success, and 0 if there is no snapshot or the newest is
 * damaged. */
int krc_snapshot_newest(struct krc_snapshot *snapshot, const struct krc_log *log,
                        krc_error *error) KRC_MUST_USE;

#endif
