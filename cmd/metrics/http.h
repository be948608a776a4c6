/* Builds the response to an HTTP request for metrics.  It does no I/O. */
#ifndef KRC_CMD_METRICS_HTTP_H
#define KRC_CMD_METRICS_HTTP_H

#include <krc.h>

enum { METRICS_REQUEST_MAX = 8192 };

/* Whether the request can be answered: its headers are complete, or it has the largest size. */
bool metrics_request_is_whole(const char *request, size_t len);

/* These functions return a string that the caller frees, or NULL if out of memory.  `request` must
 * be NUL-terminated. */
char *metrics_response(const krc_stats *stats, const char *request);
char *metrics_text(const krc_stats *stats, enum krc_stats_format format, const char *reader);

#endif
