/* Judges a --to that does not look like a directory. */
#ifndef KRC_CMD_REPLAY_HINTS_H
#define KRC_CMD_REPLAY_HINTS_H

#include <krc.h>

/*
 * Refuses, with CMD_USAGE, a new --to that is meant as a bucket, a database or a cluster, and prints
 * a hint if it looks like a file.
 */
int replay_check_target(const struct krc_replay_options *options);

/* Refuses a new path that is not meant as a directory, such as a URL.  `extension` may be NULL. */
int replay_check_directory(const char *command, const char *to, const char *extension);

#endif
