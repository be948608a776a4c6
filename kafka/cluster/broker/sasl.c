/*
 * The messages of a SASL exchange with a broker.
 */
#include "kafka/cluster/broker/sasl.h"

#include <stdio.h>
#include <string.h>

static const char *mechanism_of(const struct krc_sasl_exchange *x)
{
    return krc_sasl_name(x->settings->mechanism);
}

void krc_sasl_exchange_end(struct krc_sasl_exchange *x)
{
    krc_sasl_free(x->sasl);
    krc_buffer_wipe(&x->message);
    *x = (struct krc_sasl_exchange){0};
}

int krc_sasl_exchange_begin(struct krc_sasl_exchange *x, const struct krc_sasl_login *login,
                            krc_error *error)
{
    *x = (struct krc_sasl_exchange){.settings = login->settings, .api = &krc_sasl_handshake_api};
    x->request.handshake.mechanism = krc_bytes_of(mechanism_of(x));
    return krc_sasl_begin(&x->sasl, login, &x->message, error);
}

static int send_message(struct krc_sasl_exchange *x)
{
    x->api = &krc_sasl_authenticate_api;
    x->request.authenticate.auth_bytes = (struct krc_bytes){x->message.data, x->message.len};
    return 1;
}

/* ---- Responses ------------------------------------------------------------------------------ */

static int refuse_mechanism(const struct krc_sasl_exchange *x,
                            const struct krc_sasl_handshake_response *response, krc_error *error)
{
    char offered[160] = "";
    size_t len = 0;
    for (int32_t i = 0; i < response->mechanism_count && len < sizeof offered; i++)
        len += (size_t)snprintf(offered + len, sizeof offered - len, "%s%.*s", i > 0 ? ", " : "",
                                (int)response->mechanisms[i].len,
                                (const char *)response->mechanisms[i].data);
    return krc_fail(error, KRC_E_REFUSED,
                    "sasl.mechanism %s is not available; the broker offers %s", mechanism_of(x),
                    len > 0 ? offered : "none");
}

static int shook_hands(struct krc_sasl_exchange *x,
                       const struct krc_sasl_handshake_response *response, krc_error *error)
{
    switch (response->error_code) {
    case 0:
        return send_message(x);
    case KRC_KAFKA_UNSUPPORTED_SASL_MECHANISM:
        return refuse_mechanism(x, response, error);
    case KRC_KAFKA_ILLEGAL_SASL_STATE:
        return krc_fail(error, KRC_E_REFUSED,
                        "this listener does not use SASL; check security.protocol");
    default:
        return krc_fail(error, KRC_E_REFUSED, "SaslHandshake failed: %s (%s)",
                        krc_kafka_error_name(response->error_code),
                        krc_kafka_error_text(response->error_code));
    }
}

static int authenticated(struct krc_sasl_exchange *x,
                         const struct krc_sasl_authenticate_response *response, krc_error *error)
{
    x->lifetime_ms = response->session_lifetime_ms;
    krc_buffer_wipe(&x->message);
    if (response->error_code != 0)
        return krc_fail(error, KRC_E_REFUSED, "invalid credentials (%s, %s): %.*s", mechanism_of(x),
                        krc_kafka_error_name(response->error_code),
                        (int)response->error_message.len,
                        (const char *)response->error_message.data);
    int rc = krc_sasl_step(x->sasl, response->auth_bytes, &x->message, error);
    return rc == 1 ? send_message(x) : rc;
}

int krc_sasl_exchange_answered(struct krc_sasl_exchange *x, const void *response, krc_error *error)
{
    return x->api->id == KRC_API_SASL_HANDSHAKE ? shook_hands(x, response, error)
                                                : authenticated(x, response, error);
}
