/*
 * Implements the option `recover` where no group decides: publishes the files that are committed.
 * The archive has all that this needs, so the source may be gone.
 */
#ifndef KRC_REPLAY_PUBLISH_H
#define KRC_REPLAY_PUBLISH_H

#include "replay/run.h"

/*
 * Publishes the files, and returns 1.  Returns 0 if a group decides the directory's commits, or if
 * the output is a table or does not exist.
 */
int krc_replay_publish(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

#endif
