/*
 * Finds the command of a command line, and sets its flags.
 */
#ifndef KRC_CMD_PARSE_H
#define KRC_CMD_PARSE_H

#include "cmd/common/command.h"

/* The command of argv[1] and, if it is an action, argv[2]; `words` is set to how many these are.
 * An action may also come after flags: it is moved in front of them.  NULL: none has the name. */
const struct cmd_command *cmd_choose(int argc, char **argv, int *words);

/* Sets all flags and the operand in the arguments, or answers --help.  Returns as a cmd_flag_fn. */
int cmd_parse(const struct cmd_command *self, void *arguments, int argc, char **argv);

/* Reports the flags that cmd_parse has accepted although the command does not use them.  Call it
 * once -q applies, and the command has had the chance to refuse them. */
void cmd_report_unused_flags(const struct cmd_command *self);

#endif
