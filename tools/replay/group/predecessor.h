/*
 * Lets a replay that was killed and started again continue in its group at once.
 */
#ifndef KRC_REPLAY_GROUP_PREDECESSOR_H
#define KRC_REPLAY_GROUP_PREDECESSOR_H

#include "replay/run.h"

/*
 * Removes the member of the last run from the group, if that run did not leave.  If the coordinator
 * does not remove the member, that is reported, but is not an error.
 */
int krc_predecessor_remove(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

/* Stores the id of our member, for the next run, as soon as it is known or has changed. */
int krc_predecessor_store(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

/* Forgets the stored member id, after our member has left the group. */
void krc_predecessor_forget(struct krc_replay_run *run);

#endif
