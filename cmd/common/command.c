/*
 * Looks up commands and their actions in the list of all commands.
 */
#include "cmd/common/command.h"

#include <string.h>

static const struct cmd_command *const *commands;

void cmd_know_commands(const struct cmd_command *const *all)
{
    commands = all;
}

const struct cmd_command *cmd_named(const char *name)
{
    for (size_t i = 0; commands[i] != NULL; i++)
        if (strcmp(commands[i]->name, name) == 0)
            return commands[i];
    return NULL;
}

static bool is_action_of(const struct cmd_command *action, const struct cmd_command *command)
{
    size_t len = command == NULL ? 0 : strlen(command->name);
    if (command == NULL)
        return strchr(action->name, ' ') == NULL;
    return strncmp(action->name, command->name, len) == 0 && action->name[len] == ' ';
}

const struct cmd_command *cmd_next_action(const struct cmd_command *of,
                                          const struct cmd_command *before)
{
    size_t i = 0;
    while (before != NULL && commands[i++] != before)
        ;
    while (commands[i] != NULL && !is_action_of(commands[i], of))
        i++;
    return commands[i];
}
