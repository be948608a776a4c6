/* Turns the output of a single replay into the output of a group's first member. */
#ifndef KRC_REPLAY_GROUP_FOUNDER_H
#define KRC_REPLAY_GROUP_FOUNDER_H

#include "replay/run.h"

/*
 * Converts the output.  Call it before the member joins, once the sink has its id.  KRC_E_MISMATCH:
 * others have read in that group.
 */
int krc_convert_output_to_group(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

#endif
