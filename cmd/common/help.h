/*
 * Prints --help from the tables of a command.
 */
#ifndef KRC_CMD_HELP_H
#define KRC_CMD_HELP_H

#include "cmd/common/command.h"

/* Prints the help of a command, or of krc for NULL.  Returns CMD_ANSWERED or CMD_FAILED. */
int cmd_help(const struct cmd_command *self);

/*
 * cmd_help_finding prints the cause and the cure of a kind of finding; for "findings", the list of
 * all kinds.  No command has a dash or an underscore, so cmd_means_finding takes such a word for a
 * mistyped finding.
 */
bool cmd_means_finding(const char *name);
int cmd_help_finding(const char *name);

#endif
