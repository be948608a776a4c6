/*
 * Writes metrics to a file for the textfile collector of node_exporter.
 *
 * Writes PATH.PID.tmp, which the collector ignores, and renames it.
 */
#include "cmd/metrics/textfile.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/common/report.h"
#include "cmd/metrics/http.h"

/* Never follows a link: others may write into the folder.  False: see errno. */
static bool create(const char *path, const char *text)
{
    unlink(path);
    FILE *file = fopen(path, "wxe");
    if (file == NULL)
        return false;
    bool written = fputs(text, file) >= 0;
    return fclose(file) == 0 && written;
}

/* NULL, or why it failed. */
static const char *replace(const char *path, const char *text)
{
    char temporary[PATH_MAX + 32];
    struct stat status;
    if (lstat(path, &status) == 0 && !S_ISREG(status.st_mode))
        return "not a regular file"; /* root could replace /dev/stdout */
    snprintf(temporary, sizeof temporary, "%s.%ld.tmp", path, (long)getpid());
    if (create(temporary, text) && rename(temporary, path) == 0)
        return NULL;
    const char *why = strerror(errno);
    unlink(temporary);
    return why;
}

int metrics_write_file(const krc_stats *stats, const char *path, krc_error *error)
{
    char reader[256];
    const char *slash = strrchr(path, '/');
    snprintf(reader, sizeof reader, "%s", slash == NULL ? path : slash + 1);
    char *dot = strrchr(reader, '.');
    if (dot != NULL)
        *dot = '\0';
    char *text = metrics_text(stats, KRC_STATS_PROMETHEUS, reader);
    const char *why = text == NULL ? "out of memory" : replace(path, text);
    free(text);
    return why == NULL
               ? KRC_OK
               : cmd_error(error, KRC_E_IO, "cannot write metrics to \"%s\": %s", path, why);
}
