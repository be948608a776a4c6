/*
 * A credential that takes time to get, and expires: an OAuth token, or a Kerberos ticket.
 */
#ifndef KRC_KAFKA_SECURITY_CREDENTIAL_H
#define KRC_KAFKA_SECURITY_CREDENTIAL_H

#include "base/error.h"

/* For one authentication. */
struct krc_credential {
    char *token;                /* OAUTHBEARER */
    struct krc_gssapi *context; /* GSSAPI: begun for one broker */
    uint64_t id;                /* in the cache that it came from; 0: there is none */
    bool is_reused;   /* it was in the cache before, so a new one may succeed where it fails */
    int64_t renew_ms; /* the time of day to ask again; INT64_MAX: only when one is needed */
};

/* A result of getting one: it is still valid, but could not be renewed; the error says why. */
enum { KRC_NOT_RENEWED = 1 };

/* Kafka's sasl.login.refresh.* and sasl.kerberos.ticket.renew.*. */
struct krc_renewal {
    int64_t factor, jitter;           /* thousandths of the lifetime */
    int64_t min_period_ms, buffer_ms; /* no sooner from now; no later before the end */
};

/* When to renew what is valid from `start_ms` to `end_ms`.  As in Kafka's client, the minimum period
 * and the buffer are ignored if they do not both fit.  Times are from 0 to 2^50. */
int64_t krc_renewal_ms(const struct krc_renewal *renewal, int64_t start_ms, int64_t end_ms,
                       int64_t now_ms);

#endif
