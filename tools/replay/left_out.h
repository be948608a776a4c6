/* Reports what a replay of a cluster has left out when it ends (consumer/source/ending.h). */
#ifndef KRC_REPLAY_LEFT_OUT_H
#define KRC_REPLAY_LEFT_OUT_H

#include "replay/job.h"

/* Call it while there is nothing to read.  Sets `has_given_up` if the job has waited too long. */
void krc_job_judge_wait(struct krc_replay_job *job);

/* Call it after the job's last commit. */
void krc_job_judge_end(struct krc_replay_job *job);

#endif
