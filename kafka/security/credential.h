/*
 * A credential that takes time to get, and expires: an OAuth token, or a Kerberos ticket.
 */
#ifndef KRC_KAFKA_SECURITY_CREDENTIAL_H
#define KRC_KAFKA_SECURITY_CREDENTIAL_H

#include "base/error.h"

/* The credential for one authentication. */
struct krc_credential {
    char *token;                /* the token for OAUTHBEARER */
    struct krc_gssapi *context; /* GSSAPI: a security context that was started for one broker */
    uint64_t id;                /* the credential's id in its cache, or 0 if it is not cached */
    /* The credential came from a cache, so if a broker refuses it, a fresh credential may
     * succeed. */
    bool is_reused;
    /* The wall-clock time at which to renew the credential, or INT64_MAX to renew it only on
     * demand. */
    int64_t renew_ms;
};

/* Returned with a credential that is still valid but could not be renewed.  The error says why. */
enum { KRC_NOT_RENEWED = 1 };

/* Kafka's sasl.login.refresh.* and sasl.kerberos.ticket.renew.*. */
struct krc_renewal {
    int64_t factor, jitter; /* in thousandths of the credential's lifetime */
    /* Renew at least min_period_ms from now, and at least buffer_ms before the expiry. */
    int64_t min_period_ms, buffer_ms;
};

/* Returns when to renew a credential that is valid from `start_ms` to `end_ms`.  As in Kafka's
 * client, the minimum period and the buffer are ignored if they do not both fit.  Times are from 0
 * to 2^50. */
int64_t krc_renewal_ms(const struct krc_renewal *renewal, int64_t start_ms, int64_t end_ms,
                       int64_t now_ms);

#endif
