/*
 * What the commands that read a source have in common: the order of things, and notes of --help.
 */
#ifndef KRC_CMD_RUN_H
#define KRC_CMD_RUN_H

#include "cmd/common/command.h"
#include "cmd/common/source.h"

/* Parses the flags, checks them and runs; an enum cmd_status.  `source`, in the arguments, is
 * freed; the caller has set no more of it than how it differs from others. */
int cmd_run(const struct cmd_command *self, void *arguments, struct cmd_source *source, int argc,
            char **argv);

/* The flags of a struct cmd_source, `field` of the arguments. */
#define CMD_SOURCE(type, field)                                                 \
    {"Where records come from (without -t: all topics but __*)", cmd_log_flags, \
     offsetof(type, field)},                                                    \
        {NULL, cmd_reading_flags, offsetof(type, field)},                       \
    {                                                                           \
        "Messages, on stderr", cmd_message_flags, offsetof(type, field)         \
    }

/* For a command that takes only some of those flags, and whose arguments begin with a cmd_source: does
 * what the flag of that name does in other commands. */
cmd_flag_fn cmd_set_common;

extern const struct cmd_note cmd_exit_notes[], /* environment, exit status */
    cmd_archive_notes[],                       /* only the exit status */
    cmd_record_notes[];                        /* both, after the fields of JSON lines */

#endif
