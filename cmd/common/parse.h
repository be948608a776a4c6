/*
 * Finds the command of a command line, and sets its flags.
 */
#ifndef KRC_CMD_PARSE_H
#define KRC_CMD_PARSE_H

#include "cmd/common/command.h"

/*
 * Returns the command that argv[1] names (for an action, argv[1] and argv[2]), or NULL if no
 * command has that name.  Sets `*words` to the number of words in the name.  An action that comes
 * after flags is moved in front of them.
 */
const struct cmd_command *cmd_choose(int argc, char **argv, int *words);

/* Sets all flags and the operand in `arguments`, or prints --help.  Returns like a cmd_flag_fn. */
int cmd_parse(const struct cmd_command *self, void *arguments, int argc, char **argv);

/* Whether a flag that any of the command's actions may have is followed by its value. */
bool cmd_takes_next(const struct cmd_command *command, const char *word);

#endif
