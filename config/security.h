/*
 * The settings of TLS and SASL, with secrets from files and environment variables.
 */
#ifndef KRC_CONFIG_SECURITY_H
#define KRC_CONFIG_SECURITY_H

#include "config/config.h"
#include "security/sasl.h"
#include "security/tls.h"
#include "security/token.h"

enum { KRC_OWNED_SECRETS = 32 };

struct krc_security {
    bool tls, sasl; /* which of the settings are used */
    struct krc_tls_settings tls_settings;
    struct krc_sasl_settings sasl_settings;
    struct krc_token_source token_source; /* OAUTHBEARER */
    struct krc_buffer owned[KRC_OWNED_SECRETS];
    size_t owned_count;
};

/* `config` must not change or be freed before krc_security_free.  KRC_E_INVALID: properties are
 * missing or contradict each other.  KRC_E_NOT_FOUND, KRC_E_IO, KRC_E_TOO_LARGE: the file of a
 * secret cannot be read.  Messages never contain secrets. */
int krc_security_of(struct krc_security *security, const krc_config *config,
                    krc_error *error) KRC_MUST_USE;
void krc_security_free(struct krc_security *security); /* and overwrites the secrets */

/* The value of one property, also from file:PATH or env:NAME; valid until krc_security_free. */
int krc_secret_of(struct krc_security *security, const krc_config *config, const char *property,
                  const char **out, krc_error *error) KRC_MUST_USE;

#endif
