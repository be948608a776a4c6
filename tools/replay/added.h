/*
 * Recognises partitions that were added to a topic after its output began.  A start such as "the end"
 * means the end at that time, so they are replayed from their beginning.
 *
 * An output may also lack a partition because a run was killed, or did not select it.  So the metadata of
 * its offsets says how many partitions the topic had at first.
 */
#ifndef KRC_REPLAY_ADDED_H
#define KRC_REPLAY_ADDED_H

#include "replay/partition.h"

/* Fills run->first_counts.  Call it once, when the store has the offsets of all listed partitions. */
int krc_run_count_first_partitions(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

/* Returns whether the topic has got this partition since the output began. */
bool krc_run_is_added(const struct krc_replay_run *run, const char *topic, int32_t partition);

/* Returns where the partition starts if the output does not have it yet. */
int64_t krc_run_start_of(const struct krc_replay_run *run,
                         const struct krc_replay_partition *partition);

/* Starts to read the partition.  An added one starts at offset 0, so its deleted records are a loss. */
int krc_writer_assign(struct krc_partition_writer *writer, const struct krc_start *stored,
                      krc_error *error) KRC_MUST_USE;

/* Whether the output began without a count, so that any partition that it lacks may have been added. */
bool krc_run_lacks_first_count(const struct krc_replay_run *run, const char *topic);

/* Returns the metadata for the topic's offsets, which is "" if it starts at a fixed offset or time. */
const char *krc_run_metadata_of(const struct krc_replay_run *run, const char *topic);

#endif
