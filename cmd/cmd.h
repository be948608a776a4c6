/*
 * The commands of `krc`, each in a file of its own, or in cmd/offsets/.
 */
#ifndef KRC_CMD_CMD_H
#define KRC_CMD_CMD_H

#include "cmd/common/command.h"

extern const struct cmd_command cmd_read, cmd_replay, cmd_topics, cmd_txns, cmd_txns_abort,
    cmd_verify;
extern const struct cmd_command cmd_watch, cmd_report, cmd_files, cmd_points, cmd_prune,
    cmd_restore, cmd_compare, cmd_backup, cmd_status, cmd_repair;

/* All commands, in the order of --help.  The list ends with NULL. */
extern const struct cmd_command *const cmd_commands[];

#endif
