/*
 * Bearer tokens from a file, a command, or an authorization server (OAuth 2.0 client credentials,
 * RFC 6749, section 4.4).
 */
#ifndef KRC_KAFKA_SECURITY_TOKEN_H
#define KRC_KAFKA_SECURITY_TOKEN_H

#include "base/interrupt.h"
#include "kafka/security/credential.h"
#include "kafka/security/tls.h"
#include "kafka/security/token_text.h"

struct krc_token_source {
    const char *file, *command, *url; /* one of them is set; the command runs in a shell */
    krc_token_fn *callback;           /* set instead of `file`, `command` or `url` */
    void *callback_arg;
    struct krc_interrupt interrupt;

    /* The following fields apply only if `url` is set. */
    const char *url_property; /* the name of the URL's property, for error messages */
    const char *client_id, *client_secret;
    const char *scope;           /* NULL or "": the server's choice */
    struct krc_tls_settings tls; /* used for an https: URL */
    bool encodes; /* URL-encode the client id and secret (sasl.oauthbearer.header.urlencode) */
    int64_t connect_ms, response_ms; /* the timeouts for connecting and for the response */

    /* The following fields are used by the token cache (token_cache.h). */
    struct krc_token_cache *cache;
    struct krc_renewal renewal;
    int64_t backoff_ms, backoff_max_ms;
};

/* Gets a new token, and blocks until it has arrived.  KRC_E_NOT_FOUND: no such file.
 * KRC_E_REFUSED: the command fails, the server rejects the client, or its certificate is not
 * trusted.  KRC_E_INVALID: not a valid token, URL or file of CAs.  KRC_E_TOO_LARGE.  KRC_E_TIMEOUT:
 * no response.  KRC_E_IO: the file cannot be read, or the server cannot be reached or fails.
 * KRC_E_UNSUPPORTED: URLs need libcurl. */
int krc_token_get(const struct krc_token_source *source, struct krc_token *token,
                  krc_error *error) KRC_MUST_USE;

/* Returns whether an error of krc_token_get may be temporary. */
static inline bool krc_token_is_retriable(const struct krc_token_source *source, int rc)
{
    return (source->url != NULL || source->callback != NULL) &&
           (rc == KRC_E_IO || rc == KRC_E_TIMEOUT);
}

#endif
