/*
 * Checks the start of a replay's window of time, and remembers a doubt.  A partition that the output
 * already has ignores the start time, so a scheduler's second try has the flaw of its first one.
 */
#ifndef KRC_REPLAY_WINDOW_START_H
#define KRC_REPLAY_WINDOW_START_H

#include "replay/job.h"

/* Fills run->deleted_starts, before any job reads the files. */
int krc_find_deleted_starts(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

/* These check writers that have begun, and have read nothing. */
void krc_check_window_in_files(struct krc_partition_writer *writer);
int krc_check_window_in_cluster(struct krc_replay_job *job, krc_error *error) KRC_MUST_USE;

#endif
