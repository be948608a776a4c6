/*
 * Paths of segments, and locations of batches for errors.
 */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "kafka/logdir/cursor.h"

int krc_log_path(const struct krc_log *log, size_t segment, const char *suffix, char *path,
                 size_t size)
{
    const struct krc_segment *s = &log->segments[segment];
    struct stat st;
    if (log->files != NULL)
        return snprintf(path, size, "%s", log->files->path(log->files, segment));
    if (log->format_07 && strcmp(suffix, ".log") == 0)
        suffix = ".kafka";
    int n = snprintf(path, size, "%s/%020" PRId64 "%s%s", log->place->folder, s->base_offset,
                     suffix, s->is_swap ? ".swap" : "");
    if (s->is_swap && stat(path, &st) < 0) /* the broker has renamed the .swap file */
        path[n -= (int)strlen(".swap")] = '\0';
    return n;
}

void krc_log_batch_locate_error(const struct krc_log *log, const struct krc_log_batch *batch,
                                krc_error *error)
{
    char path[PATH_MAX];
    if (error == NULL)
        return;
    krc_log_path(log, batch->segment, ".log", path, sizeof path);
    krc_error_in(error, "%s-%d, byte %lld of %.400s", log->place->topic, (int)log->place->partition,
                 (long long)batch->file_position, path);
    krc_error_at(error, log->place->topic, log->place->partition, batch->header.base_offset,
                 batch->file_position);
}
