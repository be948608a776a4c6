/*
 * Describes a subcommand of krc as data. --help, the manual, the shell completions and the messages
 * about mistyped flags are all generated from this description.
 */
#ifndef KRC_CMD_COMMAND_H
#define KRC_CMD_COMMAND_H

#include "cmd/common/flags.h"

/* A paragraph after the flags. */
struct cmd_note {
    const char *title;
    const char *text; /* wrapped; lines that begin with a blank stay as they are */
};

struct cmd_command {
    const char *name;                   /* "offsets reset": a command, or an action of one */
    const char *summary;                /* in one line, as a verb phrase */
    const char *usage;                  /* what follows the name, a line for each way to call it */
    const char *text;                   /* what it does: paragraphs, wrapped as notes are */
    const char *examples;               /* lines: "# what it does", and the command line */
    const struct cmd_section *sections; /* the list ends with an empty entry */
    const struct cmd_note *notes;       /* the list ends with an empty entry */
    size_t operand; /* offsetof a const char * in the arguments for the one operand; 0: none */

    /* Runs the command, with the last word of its name as argv[0].  Returns an enum cmd_status. */
    int (*main)(const struct cmd_command *self, int argc, char **argv);

    /* for cmd_run (cmd/common/run.h): */
    /* Checks the flags; returns CMD_DONE, or the status of the reported error. */
    int (*check)(void *arguments);
    int (*run)(void *arguments);
};

/*
 * Registers all commands: a NULL-terminated list in the order of --help.  Call it once, before any
 * other function.
 */
void cmd_know_commands(const struct cmd_command *const *all);

const struct cmd_command *cmd_named(const char *name); /* NULL: there is none */

/*
 * Iterates over the actions of the command `of` ("offsets reset" is an action of "offsets"), or
 * over all commands if `of` is NULL.  Returns the entry after `before` (NULL: the first entry), or
 * NULL at the end.
 */
const struct cmd_command *cmd_next_action(const struct cmd_command *of,
                                          const struct cmd_command *before);

#endif
