/*
 * Metrics as a file for the textfile collector of node_exporter.
 */
#ifndef KRC_CMD_METRICS_TEXTFILE_H
#define KRC_CMD_METRICS_TEXTFILE_H

#include <krc.h>

/* Replaces the file in one step.  Its name without the extension becomes the label "reader": the
 * collector rejects samples that two files have in common. */
int metrics_write_file(const krc_stats *stats, const char *path, krc_error *error) KRC_MUST_USE;

#endif
