/*
 * A replay into a bucket.  A writer reads on while its commit is on its way, and hears later that the
 * bucket has *confirmed* it.  The bucket alone decides, so a member of a group has no pending commits:
 * the group only deals out partitions, and gets the confirmed offsets for other tools to see.
 */
#ifndef KRC_REPLAY_BUCKET_H
#define KRC_REPLAY_BUCKET_H

#include "replay/partition.h"

/* Waits until the run owns the partition, and copies its state into the store.  1: that state is of
 * a cluster from which the topics have moved since. */
int krc_run_take_journal(struct krc_replay_run *run, const char *topic, int32_t partition,
                         struct krc_journal **journal, krc_error *error) KRC_MUST_USE;

/* Sends what the store has just committed on its way. */
int krc_writer_send_to_bucket(struct krc_partition_writer *writer, const struct krc_commit *commit,
                              krc_error *error) KRC_MUST_USE;

/* Updates `confirmed`, and keeps a failure in `rc`.  Returns whether nothing is on its way. */
bool krc_writer_confirm(struct krc_partition_writer *writer, bool waits);

#endif
