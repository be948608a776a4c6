/*
 * A replay continues its output, whatever start it was given, and wherever its group is.  These
 * functions say so where that makes a difference, each once in a run.  They change nothing.
 */
#ifndef KRC_REPLAY_STARTS_H
#define KRC_REPLAY_STARTS_H

#include "replay/job.h"

/* For writers that have begun, and have read nothing.  A cluster gets a few seconds to answer. */
void krc_explain_start_in_files(const struct krc_partition_writer *writer);
int krc_explain_starts_in_cluster(struct krc_replay_job *job, krc_error *error) KRC_MUST_USE;

/* This offset is being committed to the group. */
void krc_warn_if_group_moves_back(const struct krc_partition_writer *writer, int64_t offset);

#endif
