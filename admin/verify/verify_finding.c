/*
 * Used by all parts of a verification: reports findings, and loads files.
 */
#include <limits.h>
#include <stdarg.h>

#include "base/printable.h"
#include "kafka/logdir/load.h"
#include "admin/verify/verify.h"

void krc_verify_report(struct krc_verify *v, bool fault, const char *format, ...)
{
    char text[PATH_MAX + 512];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    krc_make_printable(text, sizeof text);
    v->summary->faults += fault;
    v->summary->notes += !fault;
    v->options->finding(v->options->arg, fault, text);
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
        krc_verify_report(v, true, "%s", why.message);
        return 0;
    }
    if (rc < 0 && error != NULL)
        *error = why;
    return rc;
}

bool krc_verify_may_lag(const struct krc_verify *v)
{
    return !v->log->place->stopped_cleanly && v->segments_begun == v->log->segment_count;
}
