/*
 * Recognises partitions that were added to a topic after its output began.
 *
 * An output may also lack a partition because a run was killed, or did not select it.  So the note of each
 * offset says how many partitions the topic had at first, and a new partition gets that number from the
 * others.
 */
#ifndef KRC_REPLAY_ADDED_H
#define KRC_REPLAY_ADDED_H

#include "replay/partition.h"

/* Counts the partitions that the topics have now, and reads the notes in the store.  Call it once,
 * before the jobs begin. */
int krc_run_count_partitions(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

/* Completes the first count in the writer's note.  `is_stored`: the output has the partition. */
int krc_writer_find_first_count(struct krc_partition_writer *writer, bool is_stored,
                                krc_error *error) KRC_MUST_USE;

#endif
