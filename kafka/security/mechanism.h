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
    const char *host;            /* the broker's, as it is advertised: Kerberos and AWS sign it */
    const char *token;           /* OAUTHBEARER, AWS_MSK_IAM; else NULL */
    struct krc_gssapi **context; /* GSSAPI only; `begin` takes ownership and sets it to NULL */
};

/* `begin` and `step` return as krc_sasl_step does. */
struct krc_sasl_ops {
    const char *credential; /* for messages, such as "token"; NULL: the settings are enough */
    size_t state_size;      /* the state is zeroed before `begin`, and overwritten after `end` */
    int (*begin)(void *state, const struct krc_sasl_login *login, struct krc_buffer *out,
                 krc_error *error);
    int (*step)(void *state, struct krc_bytes from_broker, struct krc_buffer *out,
                krc_error *error); /* NULL: there is only the first message */
    void (*end)(void *state);      /* may be NULL */
};

extern const struct krc_sasl_ops krc_scram_ops, krc_oauthbearer_ops;

#endif
