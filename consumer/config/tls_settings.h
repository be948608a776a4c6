/*
 * The settings of TLS in a configuration.
 */
#ifndef KRC_CONSUMER_CONFIG_TLS_SETTINGS_H
#define KRC_CONSUMER_CONFIG_TLS_SETTINGS_H

#include "consumer/config/secrets.h"
#include "kafka/security/tls.h"

/*
 * Fills the TLS settings.  The strings belong to `secrets` and `config`.  KRC_E_INVALID: properties
 * contradict each other.
 */
int krc_tls_settings_of(struct krc_tls_settings *tls, struct krc_secrets *secrets,
                        const krc_config *config, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_tls_settings_of, for an HTTPS server whose properties have a prefix.  `own` holds these
 * properties without the prefix, and is NULL if none of them is set.
 */
int krc_https_settings_of(struct krc_tls_settings *tls, struct krc_secrets *secrets,
                          const krc_config *own, const char *prefix, krc_error *error) KRC_MUST_USE;

#endif
