/*
 * Answers GET and HEAD of /metrics.  No byte of a request is copied into a response.
 */
#include "cmd/metrics/http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

char *metrics_text(const krc_stats *stats, enum krc_stats_format format, const char *reader)
{
    for (size_t size = 64 << 10;;) {
        char *text = malloc(size);
        size_t len = text == NULL ? 0 : krc_stats_text(stats, format, reader, text, size);
        if (len < size)
            return text;
        free(text);
        size = len + len / 8; /* it grows meanwhile */
    }
}

static bool has_empty_line(const char *request, size_t len)
{
    return memmem(request, len, "\n\r\n", 3) != NULL || memmem(request, len, "\n\n", 2) != NULL;
}

bool metrics_request_is_whole(const char *request, size_t len)
{
    return len >= METRICS_REQUEST_MAX || has_empty_line(request, len);
}

static bool begins_with(const char *text, const char *beginning)
{
    return strncmp(text, beginning, strlen(beginning)) == 0;
}

/* NULL: it asks for the metrics. */
static const char *refusal(const char *request)
{
    if (!has_empty_line(request, strlen(request)))
        return "400 Bad Request";
    if (!begins_with(request, "GET ") && !begins_with(request, "HEAD "))
        return "405 Method Not Allowed";
    const char *path = strchr(request, ' ') + 1;
    return begins_with(path, "/metrics ") || begins_with(path, "/metrics?") ? NULL
                                                                            : "404 Not Found";
}

static bool accepts_open_metrics(const char *request)
{
    static const char type[] = "application/openmetrics-text";
    const char *line = strcasestr(request, "\naccept:");
    return line != NULL && memmem(line + 1, strcspn(line + 1, "\n"), type, strlen(type)) != NULL;
}

static char *respond(const char *request, const char *status, const char *type, const char *body)
{
    char *response;
    int len = asprintf(&response,
                       "HTTP/1.1 %s\r\nContent-Type: %s; charset=utf-8\r\nContent-Length: %zu\r\n"
                       "Allow: GET, HEAD\r\nConnection: close\r\n\r\n%s",
                       status, type, strlen(body), begins_with(request, "HEAD ") ? "" : body);
    return len < 0 ? NULL : response;
}

char *metrics_response(const krc_stats *stats, const char *request)
{
    static const char *const types[] = {
        [KRC_STATS_PROMETHEUS] = "text/plain; version=0.0.4",
        [KRC_STATS_OPENMETRICS] = "application/openmetrics-text; version=1.0.0",
    };
    const char *status = refusal(request);
    if (status != NULL)
        return respond(request, status, "text/plain", "krc answers GET /metrics\n");
    enum krc_stats_format format =
        accepts_open_metrics(request) ? KRC_STATS_OPENMETRICS : KRC_STATS_PROMETHEUS;
    char *body = metrics_text(stats, format, NULL);
    char *response = body == NULL ? NULL : respond(request, "200 OK", types[format], body);
    free(body);
    return response;
}
