/* Hints for a --to that does not look like a directory, and for an --until without effect. */
#ifndef KRC_CMD_REPLAY_HINTS_H
#define KRC_CMD_REPLAY_HINTS_H

#include <krc.h>

#include "cmd/common/source.h"
#include "cmd/replay_accounts.h"

/* Prints a hint if --to does not look like a directory, unless the directory exists. */
void replay_explain_target(const struct krc_replay_options *options);

/* After a run that wrote nothing: says so if the output already goes beyond --until. */
void replay_explain_passed_end(const struct cmd_source *source, krc *handle,
                               const struct replay_accounts *accounts);

/* Prints a hint, and returns true, if a new --to looks like a URL but names a directory. */
bool replay_explain_url(const char *to);

#endif
