/*
 * The bearer token for a schema registry, by bearer.auth.credentials.source, as in Confluent's
 * clients.
 */
#ifndef KRC_OUTPUT_DECODE_BEARER_H
#define KRC_OUTPUT_DECODE_BEARER_H

#include "base/http.h"
#include "consumer/config/security.h"

struct krc_bearer {
    struct krc_security security; /* its token_source has no cache if the token is static */
    /* The credential that was used last, without the token itself. */
    struct krc_credential last;
    /* The HTTP headers for the logical cluster and the identity pool.  Each is empty if it is not
     * configured. */
    struct krc_buffer cluster, pool;
};

/*
 * Initialises a zeroed `bearer`.  Returns 1 if tokens come from krc_bearer_add, else 0.  Free it
 * even after an error.
 */
int krc_bearer_init(struct krc_bearer *bearer, const krc_config *config,
                    krc_error *error) KRC_MUST_USE;
void krc_bearer_free(struct krc_bearer *bearer);

/* Sets the request's further headers, and writes `authorization` unless the token is static. */
int krc_bearer_add(struct krc_bearer *bearer, struct krc_http_request *request,
                   struct krc_buffer *authorization, krc_error *error) KRC_MUST_USE;

/*
 * Records that the registry has refused the last token.  Returns whether a new token may succeed.
 */
bool krc_bearer_refused(struct krc_bearer *bearer);

#endif
