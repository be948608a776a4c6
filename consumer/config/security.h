/*
 * The settings of TLS and SASL, with secrets from files and environment variables.
 */
#ifndef KRC_CONSUMER_CONFIG_SECURITY_H
#define KRC_CONSUMER_CONFIG_SECURITY_H

#include "consumer/config/secrets.h"
#include "kafka/security/iam.h"
#include "kafka/security/kerberos.h"
#include "kafka/security/sasl.h"
#include "kafka/security/tls.h"
#include "kafka/security/token.h"

struct krc_security {
    bool tls, sasl; /* whether the TLS settings and the SASL settings are in use */
    struct krc_tls_settings tls_settings;
    struct krc_sasl_settings sasl_settings;
    struct krc_token_source token_source; /* where OAUTHBEARER gets its tokens */
    krc_config *token_tls;                /* the ssl.* properties for the token server, or NULL */
    struct krc_kerberos_settings kerberos;
    struct krc_iam *iam; /* NULL unless Amazon MSK's IAM authentication is used */
    struct krc_secrets secrets;
};

/*
 * Collects the TLS and SASL settings.  `config` must not change or be freed before
 * krc_security_free.  KRC_E_INVALID: properties are missing or contradict each other.
 * KRC_E_NOT_FOUND, KRC_E_IO, KRC_E_TOO_LARGE: the file of a secret cannot be read.  Messages never
 * contain secrets.
 */
int krc_security_of(struct krc_security *security, const krc_config *config,
                    krc_error *error) KRC_MUST_USE;
void krc_security_free(struct krc_security *security); /* also overwrites the secrets */

/*
 * These functions set up a token source for a schema registry, in the same way as for brokers.
 * krc_token_source_init sets the cache and sasl.login.*.  krc_security_inherit adds the SASL
 * settings, which may be incomplete.
 */
void krc_token_source_init(struct krc_token_source *source, const krc_config *config);
void krc_token_source_set_url(struct krc_token_source *source, const char *url);
int krc_security_inherit(struct krc_security *security, const krc_config *config,
                         krc_error *error) KRC_MUST_USE;

#endif
