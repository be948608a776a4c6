/*
 * The trace: a line for each connection, request, response and change of state (the property
 * "trace").  Never pass it a secret, or any part of a record.
 */
#ifndef KRC_BASE_TRACE_H
#define KRC_BASE_TRACE_H

#include "base/error.h"

enum {
    KRC_TRACE_BROKER = 1 << 0,
    KRC_TRACE_SECURITY = 1 << 1,
    KRC_TRACE_METADATA = 1 << 2,
    KRC_TRACE_GROUP = 1 << 3,
    KRC_TRACE_FETCH = 1 << 4,
    KRC_TRACE_STORE = 1 << 5,
    KRC_TRACE_CATEGORIES = 6,
    KRC_TRACE_ALL = (1 << KRC_TRACE_CATEGORIES) - 1,
    KRC_TRACE_LINE_MAX = 1024,
};

/* The name of the category 1 << index. */
static inline const char *krc_trace_category_name(int index)
{
    static const char names[KRC_TRACE_CATEGORIES][sizeof "security"] = {
        "broker", "security", "metadata", "group", "fetch", "store"};
    return names[index];
}

/* The destination of trace lines.  If the struct is zeroed, nothing is traced. */
struct krc_tracer {
    unsigned categories; /* a bit mask of the categories that the user has enabled */
    /* Points to krc_trace_print, so that only programs that enable tracing link this function. */
    void (*print)(const struct krc_tracer *tracer, unsigned categories, const char *format, ...)
        KRC_PRINTF(3, 4);
    krc_trace_fn *write; /* NULL: the program has no callback */
    void *arg;
};

/* Whether any of these categories is traced. */
static inline bool krc_traces(const struct krc_tracer *tracer, unsigned categories)
{
    return (tracer->categories & categories) != 0 && tracer->write != NULL;
}

/* Writes a line if any of its categories is traced.  Otherwise the arguments are not evaluated. */
#define KRC_TRACE(tracer, categories, ...) \
    (krc_traces(tracer, categories) ? (tracer)->print(tracer, categories, __VA_ARGS__) : (void)0)

void krc_trace_print(const struct krc_tracer *tracer, unsigned categories, const char *format, ...)
    KRC_PRINTF(3, 4);

#endif
