/*
 * SASL on a connection: SaslHandshake, then SaslAuthenticate as often as the mechanism needs it.
 * The exchange knows neither connections nor time: an answer goes in, the next request comes out.
 */
#ifndef KRC_KAFKA_CLUSTER_BROKER_SASL_H
#define KRC_KAFKA_CLUSTER_BROKER_SASL_H

#include "kafka/protocol/api.h"
#include "kafka/security/sasl.h"

/* All zero: no exchange. */
struct krc_sasl_exchange {
    const struct krc_sasl_settings *settings;
    struct krc_sasl *sasl;     /* the mechanism's state */
    const struct krc_api *api; /* of the current request */
    struct krc_buffer message; /* the mechanism's newest one, which has secrets */
    union {
        struct krc_sasl_handshake_request handshake;
        struct krc_sasl_authenticate_request authenticate;
    } request;
    int64_t lifetime_ms; /* how long the broker's session lasts (KIP-368); 0: no limit */
};

/* Returns 1 where a request is to be sent. */
int krc_sasl_exchange_begin(struct krc_sasl_exchange *exchange, const struct krc_sasl_login *login,
                            krc_error *error) KRC_MUST_USE;

/* The answer to that request.  1: another one is to be sent; 0: we are authenticated.  An error is
 * final, except for KRC_E_NOMEM. */
int krc_sasl_exchange_answered(struct krc_sasl_exchange *exchange, const void *response,
                               krc_error *error) KRC_MUST_USE;

void krc_sasl_exchange_end(struct krc_sasl_exchange *exchange);

#endif
