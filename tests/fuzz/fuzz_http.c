/*
 * A request to --metrics-listen: each one gets a well-formed response.
 */
#include <stdlib.h>
#include <string.h>

#include "cmd/metrics/http.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!metrics_request_is_whole((const char *)data, size))
        return 0;
    krc_stats *stats = krc_stats_new();
    char *request = strndup((const char *)data, size);
    char *response = metrics_response(stats, request);
    size_t declared = strtoul(strstr(response, "Length: ") + 8, NULL, 10);
    const char *body = strstr(response, "\r\n\r\n") + 4;
    must(strlen(body) == (strncmp(request, "HEAD ", 5) == 0 ? 0 : declared));
    must(strncmp(response, "HTTP/1.1 4", 10) == 0 || strstr(request, " /metrics") != NULL);
    free(response);
    free(request);
    krc_stats_free(stats);
    return 0;
}
