/*
 * Prints -h and --help from the tables of a command.
 */
#ifndef KRC_CMD_HELP_H
#define KRC_CMD_HELP_H

#include "cmd/common/command.h"

/* Prints the help of a command.  Returns CMD_ANSWERED or CMD_FAILED. */
int cmd_help(const struct cmd_command *self);

/* Prints all commands, grouped by their task.  Returns as cmd_help does. */
int cmd_overview(bool has_terms);

/* Prints the short help of -h: the usage, the common flags and the examples.  Returns as
 * cmd_help does. */
int cmd_short_help(const struct cmd_command *self);

/* cmd_help_finding explains the cause of a kind of finding and what to do about it, or lists all
 * kinds if `name` is "findings". cmd_means_finding returns whether `name` is meant as a finding.
 * It accepts any word with a dash or an underscore, because no command has these characters. */
bool cmd_means_finding(const char *name);
int cmd_help_finding(const char *name);

#endif
