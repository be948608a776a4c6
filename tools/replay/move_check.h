/*
 * Compares the output of a replay with another cluster, before the replay continues there at its
 * stored offsets.  A backup has its own comparison, in backup/run/moved_cluster.h.
 */
#ifndef KRC_REPLAY_MOVE_CHECK_H
#define KRC_REPLAY_MOVE_CHECK_H

#include "replay/run.h"

/*
 * Makes the comparison.  Call it before the output is opened, which may store the new cluster id.
 * Returns 1 if it has compared or warned, and 0 if the output has no manifest or has not moved.
 * KRC_E_MISMATCH: the cluster has other records at the output's offsets.
 */
int krc_check_move(struct krc_replay_run *run, const char *cluster_id,
                   krc_error *error) KRC_MUST_USE;

/* `what` names the part of the output that could not be compared. */
void krc_warn_of_unchecked_move(struct krc_replay_run *run, const char *what);

#endif
