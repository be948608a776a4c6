/*
 * SASL on a connection: SaslHandshake, then SaslAuthenticate as often as the mechanism needs it.
 * The exchange knows neither connections nor time: a response goes in, the next request comes out.
 */
#ifndef KRC_KAFKA_CLUSTER_BROKER_SASL_H
#define KRC_KAFKA_CLUSTER_BROKER_SASL_H

#include "kafka/protocol/api.h"
#include "kafka/security/sasl.h"

/* The state of a SASL exchange.  A zeroed struct means that no exchange is in progress. */
struct krc_sasl_exchange {
    const struct krc_sasl_settings *settings;
    struct krc_sasl *sasl;     /* the mechanism's state */
    const struct krc_api *api; /* the API of the current request */
    struct krc_buffer message; /* the mechanism's latest message, which contains secrets */
    union {
        struct krc_sasl_handshake_request handshake;
        struct krc_sasl_authenticate_request authenticate;
    } request;
    int64_t lifetime_ms; /* how long the broker's session lasts (KIP-368); 0: no limit */
};

/* Starts the exchange.  Returns 1 if `request` is ready to be sent. */
int krc_sasl_exchange_begin(struct krc_sasl_exchange *exchange, const struct krc_sasl_login *login,
                            krc_error *error) KRC_MUST_USE;

/* Handles the response to the current request.  Returns 1 if another request must be sent, and 0 if
 * we are authenticated.  All errors except KRC_E_NOMEM are final. */
int krc_sasl_exchange_answered(struct krc_sasl_exchange *exchange, const void *response,
                               krc_error *error) KRC_MUST_USE;

void krc_sasl_exchange_end(struct krc_sasl_exchange *exchange);

#endif
