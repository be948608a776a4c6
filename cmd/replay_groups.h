/*
 * replay --with-groups: saves groups and settings when the replay ends, and once a minute before.
 */
#ifndef KRC_CMD_REPLAY_GROUPS_H
#define KRC_CMD_REPLAY_GROUPS_H

#include "cmd/common/source.h"

struct replay_groups;

/* Close it after an error, too.  The other functions accept NULL, and then do nothing. */
int replay_groups_open(struct replay_groups **groups, const struct cmd_source *source,
                       const char *directory, krc_error *error) KRC_MUST_USE;

/* The replay has made the directory its own; a new one had to be empty until now. */
void replay_groups_begin(struct replay_groups *groups);

/* The archive has not followed this topic into a new history, so its saved offsets have to stay. */
void replay_groups_freeze(struct replay_groups *groups, const char *topic);

/* Saves them if it has begun.  Sets `lossy` if some could not be read. */
int replay_groups_close(struct replay_groups *groups, bool *lossy, krc_error *error) KRC_MUST_USE;

#endif
