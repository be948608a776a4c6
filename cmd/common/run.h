/* The steps and the --help notes that all commands that read a source share. */
#ifndef KRC_CMD_RUN_H
#define KRC_CMD_RUN_H

#include "cmd/common/command.h"
#include "cmd/common/source.h"

/*
 * Parses the flags, checks them and runs the command.  Returns an enum cmd_status.  `source` is a
 * member of `arguments`, and is freed here.  The caller sets only those of its fields in which this
 * command differs from others.
 */
int cmd_run(const struct cmd_command *self, void *arguments, struct cmd_source *source, int argc,
            char **argv);

/* Expands to the flag sections that fill a struct cmd_source, which is the member `field` of the
 * arguments struct `type`. */
#define CMD_SOURCE(type, field)                                                 \
    {"Where records come from (without -t: all topics but __*)", cmd_log_flags, \
     offsetof(type, field)},                                                    \
        {NULL, cmd_reading_flags, offsetof(type, field)},                       \
    {                                                                           \
        "Messages, on stderr", cmd_message_flags, offsetof(type, field)         \
    }

/*
 * A setter that handles a flag like the common flag of the same name.  It is for commands that take
 * only some of the common flags, and whose arguments begin with a cmd_source.
 */
cmd_flag_fn cmd_set_common;

extern const struct cmd_note cmd_exit_notes[], /* environment, exit status */
    cmd_offsets_notes[],                       /* the same, for a command without --strict */
    cmd_archive_notes[],                       /* only the exit status */
    cmd_record_notes[];                        /* both, after the fields of JSON lines */

#endif
