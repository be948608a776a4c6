/*
 * Formats a line of the trace: the time, the category, and text that is safe for a terminal.
 */
#include "base/trace.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/printable.h"
#include "base/secrets.h"

void krc_trace_print(const struct krc_tracer *tracer, unsigned categories, const char *format, ...)
{
    enum { DAY_MS = 24 * 3600 * 1000 };
    static const char omission[] = "...";
    char text[KRC_TRACE_LINE_MAX], line[KRC_TRACE_LINE_MAX];
    int saved_errno = errno; /* the caller may be about to report errno */
    int ms = (int)(krc_now_ms() % DAY_MS);
    int len = snprintf(text, sizeof text, "%02d:%02d:%02d.%03d %s: ", ms / 3600000, ms / 60000 % 60,
                       ms / 1000 % 60, ms % 1000,
                       krc_trace_category_name(__builtin_ctz(categories & tracer->categories)));
    va_list args;
    va_start(args, format);
    vsnprintf(text + len, sizeof text - (size_t)len, format, args);
    va_end(args);
    krc_hide_secrets(text, sizeof text);
    size_t room = sizeof line - sizeof omission;
    if (krc_printable(line, room, text, strlen(text)) >= room)
        memcpy(line + strlen(line), omission, sizeof omission);
    tracer->write(tracer->arg, line);
    errno = saved_errno;
}
