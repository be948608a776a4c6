/* Finds the partitions that a job reads from a cluster, and begins them.  Failures end the run. */
#ifndef KRC_REPLAY_DISCOVERY_H
#define KRC_REPLAY_DISCOVERY_H

#include "replay/job.h"

/* Begins the job's share of the listed partitions, or joins the group. */
void krc_job_begin_partitions(struct krc_replay_job *job);

/* Whether the run also reads partitions that are created later.  A member leaves that to its group. */
bool krc_run_looks_for_more(const struct krc_replay_run *run);

/* Begins the partitions that were created since the run listed them.  Call it often. */
void krc_job_begin_new_partitions(struct krc_replay_job *job);

/* Does the same with fresh metadata, once the end time has passed and nothing is left to read.  The
 * metadata may be minutes old, and lack partitions that have records before the end. */
void krc_job_begin_last_partitions(struct krc_replay_job *job);

#endif
