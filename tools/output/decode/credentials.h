/*
 * How krc identifies itself to a schema registry, apart from TLS.
 */
#ifndef KRC_OUTPUT_DECODE_CREDENTIALS_H
#define KRC_OUTPUT_DECODE_CREDENTIALS_H

#include "base/http.h"
#include "output/decode/bearer.h"

struct krc_credentials {
    struct krc_secrets secrets;
    const char *password;
    struct krc_bearer bearer;
    struct krc_buffer authorization;
};

/*
 * Initialises a zeroed `credentials`.  Free it even after an error.  `in_url`: the USER:PASSWORD of
 * schema.registry.url, or "".
 */
int krc_credentials_init(struct krc_credentials *credentials, const krc_config *config,
                         const char *in_url, krc_error *error) KRC_MUST_USE;
void krc_credentials_free(struct krc_credentials *credentials);

/* Sets the headers of a request; they are valid until the next call. */
int krc_credentials_add(struct krc_credentials *credentials, struct krc_http_request *request,
                        krc_error *error) KRC_MUST_USE;

/* Whether a text of the registry repeats a secret. */
bool krc_credentials_are_in(const struct krc_credentials *credentials, const char *text);

#endif
