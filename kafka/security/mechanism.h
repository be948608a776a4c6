/*
 * The interface of a SASL mechanism.  A new mechanism needs a file with a struct krc_sasl_ops, its
 * constant in sasl_settings.h, and a row each in sasl.c and consumer/config/security.c.
 *
 * These functions must not block.  A mechanism whose credential takes time to get, such as a token
 * from a server, names its `credential`: the driver gets it in another thread first.
 */
#ifndef KRC_KAFKA_SECURITY_MECHANISM_H
#define KRC_KAFKA_SECURITY_MECHANISM_H

#include "base/buffer.h"
#include "kafka/security/sasl_settings.h"

/* The arguments of `begin`.  Only `settings` stays valid after that call. */
struct krc_sasl_login {
    const struct krc_sasl_settings *settings;
    const char *host;  /* the broker's advertised host name, which Kerberos and AWS sign */
    const char *token; /* the token for OAUTHBEARER or AWS_MSK_IAM, otherwise NULL */
    struct krc_gssapi **context; /* GSSAPI only; `begin` takes ownership and sets it to NULL */
};

/* `begin` and `step` return as krc_sasl_step does. */
struct krc_sasl_ops {
    /* What the driver must get first, such as "token", as messages name it.  It is NULL if the
     * settings are enough. */
    const char *credential;
    size_t state_size; /* the state is zeroed before `begin`, and overwritten after `end` */
    int (*begin)(void *state, const struct krc_sasl_login *login, struct krc_buffer *out,
                 krc_error *error);
    /* Handles a message of the broker.  It is NULL if the mechanism sends only one message. */
    int (*step)(void *state, struct krc_bytes from_broker, struct krc_buffer *out,
                krc_error *error);
    void (*end)(void *state); /* may be NULL */
};

extern const struct krc_sasl_ops krc_scram_ops, krc_oauthbearer_ops;

#endif
