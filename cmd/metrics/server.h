/*
 * Serves metrics over HTTP.
 */
#ifndef KRC_CMD_METRICS_SERVER_H
#define KRC_CMD_METRICS_SERVER_H

#include <krc.h>

struct metrics_server;

/* Listens on `host` and `*port`.  If `*port` is 0, it is set to a free port.  On failure, reports
 * the error and returns NULL. */
struct metrics_server *metrics_server_open(const char *host, int *port);
void metrics_server_close(struct metrics_server *server);

/* Answers requests until the descriptor `stop` is readable. */
void metrics_serve(struct metrics_server *server, const krc_stats *stats, int stop);

#endif
