/* Suggests alternatives to a mistyped command, action or flag. */
#ifndef KRC_CMD_MISTYPED_H
#define KRC_CMD_MISTYPED_H

#include "cmd/common/command.h"

/*
 * Reports that `word` is not an action of `command`, or not a command of krc if `command` is NULL.
 * An empty word is reported as missing.  Returns CMD_USAGE.
 */
int cmd_refuse_word(const struct cmd_command *command, const char *word);

/* Returns krc's equivalent of another tool's command or action, or NULL for an unknown word. */
const char *cmd_instead_of_word(const struct cmd_command *command, const char *word);

/* Reports a flag that `command` (NULL: krc itself) does not have.  Returns CMD_USAGE. */
int cmd_refuse_flag(const struct cmd_command *command, const char *typed);

#endif
