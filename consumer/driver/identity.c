/*
 * Loads a client's secrets and certificates, and loads them again when their files change.  A TLS
 * context is slow to make, and has the sessions to resume, so it stays until a file changes.
 */
#include "consumer/driver/identity.h"

static int read_if_changed(struct krc_client_identity *now, const struct krc_client_identity *then,
                           const krc_config *config, krc_error *error)
{
    struct krc_security *s = &now->security;
    KRC_TRY(krc_security_of(s, config, error));
    if (then != NULL && then->security.secrets.stamp == s->secrets.stamp)
        return 0;
    if (s->tls)
        KRC_TRY(krc_tls_context_new(&now->tls, &s->tls_settings, error));
    return 1;
}

int krc_client_identity_read(struct krc_client_identity **identity, const krc_config *config,
                             krc_error *error)
{
    struct krc_client_identity *then = *identity;
    if (then != NULL && (then->security.secrets.stamp == 0 || then->security.secrets.has_stream))
        return 0;
    struct krc_client_identity *now = calloc(1, sizeof *now);
    if (now == NULL)
        return krc_fail_nomem(error, sizeof *now);
    int rc = read_if_changed(now, then, config, error);
    if (rc <= 0) {
        krc_client_identity_free(now);
        return rc;
    }
    if (then != NULL) {
        krc_tls_context_free(then->tls);
        then->tls = NULL;
    }
    now->earlier = then;
    *identity = now;
    return 1;
}

void krc_client_identity_free(struct krc_client_identity *identity)
{
    for (struct krc_client_identity *earlier; identity != NULL; identity = earlier) {
        earlier = identity->earlier;
        krc_tls_context_free(identity->tls);
        krc_security_free(&identity->security);
        free(identity);
    }
}
