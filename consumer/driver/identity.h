/*
 * Holds a client's secrets, its own certificate and the certificates that it trusts, as they were
 * last read from their files.
 */
#ifndef KRC_CONSUMER_DRIVER_IDENTITY_H
#define KRC_CONSUMER_DRIVER_IDENTITY_H

#include "consumer/config/security.h"

struct krc_client_identity {
    struct krc_security security;
    struct krc_tls_context *tls; /* NULL if TLS is not used */
    /* The previous identity, which is kept because a login in progress may still use its
     * secrets. */
    struct krc_client_identity *earlier;
};

/*
 * Reads the files, unless one of them was a pipe or a terminal.  If `*identity` was NULL or the
 * files have changed, sets it to a new identity and returns 1.  Otherwise leaves it unchanged, and
 * returns 0 or an error.
 */
int krc_client_identity_read(struct krc_client_identity **identity, const krc_config *config,
                             krc_error *error) KRC_MUST_USE;
void krc_client_identity_free(struct krc_client_identity *identity); /* NULL is fine */

#endif
