/*
 * Hints for a --to that looks like something else than a directory.
 */
#ifndef KRC_CMD_REPLAY_HINTS_H
#define KRC_CMD_REPLAY_HINTS_H

#include <krc.h>

/* Says nothing once the directory exists. */
void replay_explain_target(const struct krc_replay_options *options);

#endif
