/*
 * The option `recover` where no group decides: publishes the files that are committed.  The archive has
 * all that this needs, so the source may be gone.
 */
#ifndef KRC_REPLAY_PUBLISH_H
#define KRC_REPLAY_PUBLISH_H

#include "replay/run.h"

/* 1: done; 0: a group decides about the directory, or the output is a table, or none. */
int krc_replay_publish(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

#endif
