/*
 * --trace, which applies to all configurations of a command.
 */
#ifndef KRC_CMD_TRACE_H
#define KRC_CMD_TRACE_H

#include <krc.h>

#include "cmd/common/flags.h"

/* Sends the trace of a configuration to stderr.  Call it before the flags are parsed. */
void cmd_trace_config(krc_config *config);

/* Stops applying --trace to a configuration.  Call this function before the configuration is
 * freed. */
void cmd_untrace_config(const krc_config *config);

/* The setter of --trace, which ignores its `target` argument. */
cmd_flag_fn cmd_set_trace;

/* The entry for --trace in a table of flags. */
#define CMD_TRACE_FLAG                                                                            \
    {0,                                                                                           \
     "trace",                                                                                     \
     "LIST",                                                                                      \
     "print each connection, request, response and change of state in these categories: broker, " \
     "security, metadata, group, fetch, store, or all",                                           \
     .set = cmd_set_trace,                                                                        \
     .repeat = CMD_REPEAT_WARNS}

#endif
