/* Finds where the last N records of each partition begin. */
#ifndef KRC_SCOPE_TAIL_H
#define KRC_SCOPE_TAIL_H

#include <krc.h>

/*
 * Moves each partition's start, which must be N offsets before its end or at the log start, to the
 * N-th last record that would be delivered: control batches and aborted records do not count.
 * Reads the ends of the logs for this; `handle` has no assignments, before and after.
 */
int krc_find_tails(krc *handle, struct krc_replay_partition *list, size_t count, int64_t records,
                   krc_error *error) KRC_MUST_USE;

#endif
