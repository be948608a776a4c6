/* A replay's way to take batches: it may have a limit of records, and may need batches whole. */
#ifndef KRC_REPLAY_LIMITS_H
#define KRC_REPLAY_LIMITS_H

#include "consumer/source/taking.h"

struct krc_partition_writer;

struct krc_writer_taker {
    struct krc_taker base; /* must be the first member */
    struct krc_partition_writer *writer;
    int64_t records_left; /* the reader ends after this many records; KRC_NO_END: no limit */
};

/* Sets the writer's `taker`.  Call it once `health` and `anchor` are set. */
void krc_writer_choose_taker(struct krc_partition_writer *writer);

/* The plainest way of a writer.  A backup's and a following replay's ways are built on it. */
KRC_MUST_USE krc_fetch_fn krc_fetch_within_limits;

#endif
