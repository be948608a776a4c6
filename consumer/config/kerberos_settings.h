/*
 * The settings of Kerberos: sasl.kerberos.*, and the options of Java's Krb5LoginModule.
 */
#ifndef KRC_CONSUMER_CONFIG_KERBEROS_SETTINGS_H
#define KRC_CONSUMER_CONFIG_KERBEROS_SETTINGS_H

#include "consumer/config/config.h"
#include "consumer/config/jaas.h"
#include "kafka/security/kerberos.h"

#define KRC_KERBEROS_MODULE "com.sun.security.auth.module.Krb5LoginModule"

/*
 * Fills the Kerberos settings.  `jaas` is all zero if there is no sasl.jaas.config.  The settings
 * point into `config` and `jaas`.
 */
int krc_kerberos_settings_of(struct krc_kerberos_settings *settings, const krc_config *config,
                             const struct krc_jaas *jaas, krc_error *error) KRC_MUST_USE;

#endif
