/*
 * Describes a subcommand of krc as data. --help, the manual, the shell completions and the messages
 * about mistyped flags are all generated from this description.
 */
#ifndef KRC_CMD_COMMAND_H
#define KRC_CMD_COMMAND_H

#include "cmd/common/flags.h"

/* A paragraph of --help that follows the list of flags. */
struct cmd_note {
    const char *title;
    /* The text is word-wrapped, except for lines that begin with a space. */
    const char *text;
};

struct cmd_command {
    /* The command's name.  The name of an action has two words, such as "offsets reset". */
    const char *name;
    const char *summary; /* in one line, as a verb phrase */
    /* In krc --help, this command begins a group with this title; otherwise NULL. */
    const char *task;
    /* The arguments in the usage text, with one line for each way to call the command. */
    const char *usage;
    /* The description of the command, which is word-wrapped like a cmd_note. */
    const char *text;
    /* The flags that -h shows, in this order, as "-b|-t|--until". */
    const char *common;
    /* Example command lines, each indented by two spaces. */
    const char *examples;
    const struct cmd_section *sections; /* the list ends with an empty entry */
    const struct cmd_note *notes;       /* the list ends with an empty entry */
    /* The offset, in the arguments struct, of the string that receives the positional argument, or
     * 0 if the command takes no positional argument. */
    size_t operand;
    /* The flag whose values may also be given as positional arguments, such as "-d", or NULL. */
    const char *operand_flag;

    /* Runs the command, with the last word of its name as argv[0].  Returns an enum cmd_status. */
    int (*main)(const struct cmd_command *self, int argc, char **argv);

    /* cmd_run (cmd/common/run.h) calls the next two functions. */
    /* Checks the flags; returns CMD_DONE, or the status of the reported error. */
    int (*check)(void *arguments);
    int (*run)(void *arguments);
};

/*
 * Registers all commands: a NULL-terminated list in the order of --help.  Call it once, before any
 * other function.
 */
void cmd_know_commands(const struct cmd_command *const *all);

/* Returns the command with this name, or NULL if there is no such command. */
const struct cmd_command *cmd_named(const char *name);

/*
 * Iterates over the actions of the command `of` ("offsets reset" is an action of "offsets"), or
 * over all commands if `of` is NULL.  Returns the entry after `before` (NULL: the first entry), or
 * NULL at the end.
 */
const struct cmd_command *cmd_next_action(const struct cmd_command *of,
                                          const struct cmd_command *before);

#endif
