/*
 * Exports a command's metrics, for --metrics-file and --metrics-listen.
 */
#ifndef KRC_CMD_METRICS_METRICS_H
#define KRC_CMD_METRICS_METRICS_H

#include "cmd/common/source.h"

struct metrics_options {
    /* The path of --metrics-file, or NULL if the flag is not given. */
    const char *file;
    /* The host of --metrics-listen, or "" if the flag is not given. */
    char host[256];
    int port;
};

extern const struct cmd_flag metrics_flags[];

/* Calls `run`, and exports the source's metrics while it runs.  Returns an enum cmd_status. */
int metrics_run(const struct metrics_options *options, const struct cmd_source *source,
                int (*run)(void *arguments), void *arguments);

#endif
