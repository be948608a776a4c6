/*
 * --metrics-file and --metrics-listen.
 */
#ifndef KRC_CMD_METRICS_METRICS_H
#define KRC_CMD_METRICS_METRICS_H

#include "cmd/common/source.h"

struct metrics_options {
    const char *file; /* NULL: none */
    char host[256];   /* "": do not listen */
    int port;
};

extern const struct cmd_flag metrics_flags[];

/* Calls `run`, and exports the metrics of the source meanwhile: an enum cmd_status. */
int metrics_run(const struct metrics_options *options, const struct cmd_source *source,
                int (*run)(void *arguments), void *arguments);

#endif
