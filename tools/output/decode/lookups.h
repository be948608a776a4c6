/*
 * Asks a schema registry in the background, for a caller that has other work while it is down.  One
 * thread at a time calls these functions.
 */
#ifndef KRC_OUTPUT_DECODE_LOOKUPS_H
#define KRC_OUTPUT_DECODE_LOOKUPS_H

#include "output/decode/registry.h"

typedef int krc_lookup_fn(struct krc_registry *registry, const char *path, int64_t doubt_ms,
                          struct krc_buffer *answer, krc_error *error);

struct krc_lookup_request {
    const krc_config *config;
    krc_lookup_fn *ask;
    const char *path;
    int64_t doubt_ms;
};

/* The background requests to a schema registry.  Zero the struct before its first use. */
struct krc_lookups {
    struct krc_schema_lookup *first;
    int64_t answered_ms; /* UTC: when the registry gave the last result that was returned */
};

/* Returns what `ask` has returned, or an error after which to call again.  KRC_E_BUSY: there is no
 * response yet.  KRC_E_TIMEOUT: the last attempt has failed. */
int krc_lookups_get(struct krc_lookups *lookups, const struct krc_lookup_request *request,
                    struct krc_buffer *answer, krc_error *error) KRC_MUST_USE;
void krc_lookups_free(struct krc_lookups *lookups);

static inline bool krc_lookup_is_retriable(int rc)
{
    return rc == KRC_E_BUSY || rc == KRC_E_TIMEOUT;
}

#endif
