/*
 * Used by all parts of a verification: reports findings, and loads files.
 */
#include <limits.h>
#include <stdarg.h>
#include <sys/stat.h>

#include "kafka/logdir/load.h"
#include "backup/verify/verify.h"

void krc_verify_report(struct krc_verify *v, enum krc_found kind, const char *format, ...)
{
    char text[PATH_MAX + 512];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    *(kind == KRC_FOUND_FILE_DAMAGED ? &v->summary->faults : &v->summary->notes) += 1;
    krc_tell(v->options->findings, kind,
             KRC_IN_PARTITION(v->log->place->topic, v->log->place->partition), "%s", text);
}

int krc_verify_load(struct krc_verify *v, const char *name, struct krc_buffer *file,
                    krc_error *error)
{
    krc_error why;
    file->len = 0;
    if (v->log->files != NULL) /* an archive has only segments */
        return 0;
    int rc = krc_load_file(v->log->place->folder, name, file, &why);
    if (rc == KRC_E_CORRUPT) {
        krc_verify_report(v, KRC_FOUND_FILE_DAMAGED, "%s", why.message);
        return 0;
    }
    if (rc < 0 && error != NULL)
        *error = why;
    return rc;
}

/* A broker writes a segment before its indexes, and krc reads only as much as it first saw. */
static bool has_grown(const struct krc_log *log)
{
    char path[PATH_MAX];
    struct stat now;
    if (log->files != NULL || log->segment_count == 0)
        return false;
    krc_log_path(log, log->segment_count - 1, ".log", path, sizeof path);
    return stat(path, &now) == 0 && now.st_size > log->segments[log->segment_count - 1].size;
}

enum krc_found krc_verify_lag_kind(const struct krc_verify *v)
{
    if (v->log->place->stopped_cleanly || v->segments_begun != v->log->segment_count)
        return KRC_FOUND_FILE_DAMAGED;
    return has_grown(v->log) ? KRC_FOUND_NOTE : KRC_FOUND_LOG_UNPROVEN;
}
