/*
 * A replay into a bucket.  A writer keeps reading while its commit is in flight, and learns later
 * that the bucket has *confirmed* it.  The bucket alone decides, so a member of a group has no
 * pending commits: the group only assigns partitions, and gets the confirmed offsets for other
 * tools to see.
 */
#ifndef KRC_REPLAY_JOURNAL_WRITER_H
#define KRC_REPLAY_JOURNAL_WRITER_H

#include "replay/partition.h"

/* Functions of krc_commit_ops. */
int krc_run_take_journal(struct krc_replay_run *run, const char *topic, int32_t partition,
                         krc_error *error) KRC_MUST_USE;
int krc_writer_take_journal(struct krc_partition_writer *writer, struct krc_start *start,
                            krc_error *error) KRC_MUST_USE;
int krc_writer_send_to_journal(struct krc_partition_writer *writer, const struct krc_commit *commit,
                               krc_error *error) KRC_MUST_USE;
void krc_writer_settle(struct krc_partition_writer *writer, struct krc_account *account,
                       int64_t *filtered);
void krc_writer_release_journal(struct krc_partition_writer *writer);

/* Updates `confirmed`, and keeps a failure in `rc`.  Returns whether no commit is in flight. */
bool krc_writer_confirm(struct krc_partition_writer *writer, bool waits);

#endif
