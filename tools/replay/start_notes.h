/*
 * Explains ignored start offsets.  A replay continues its output, whatever start it was given and
 * whatever offsets its group has.  Where that makes a difference, each of these functions says so
 * once in a run.  They change nothing.
 */
#ifndef KRC_REPLAY_START_NOTES_H
#define KRC_REPLAY_START_NOTES_H

#include "replay/job.h"

/*
 * These check the start of writers that have begun, and have read nothing.  A cluster gets a few
 * seconds to respond.
 */
void krc_explain_start_in_files(const struct krc_partition_writer *writer);
int krc_explain_starts_in_cluster(struct krc_replay_job *job, krc_error *error) KRC_MUST_USE;

/* Warns if this offset, which is being committed to the group, rewinds the group. */
void krc_warn_if_group_moves_back(const struct krc_partition_writer *writer, int64_t offset);

#endif
