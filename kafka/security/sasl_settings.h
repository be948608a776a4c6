/*
 * The configuration of SASL.
 */
#ifndef KRC_KAFKA_SECURITY_SASL_SETTINGS_H
#define KRC_KAFKA_SECURITY_SASL_SETTINGS_H

#include <stdbool.h>

enum krc_sasl_mechanism {
    KRC_SASL_NONE,
    KRC_SASL_PLAIN,
    KRC_SASL_SCRAM_SHA_256,
    KRC_SASL_SCRAM_SHA_512,
    KRC_SASL_OAUTHBEARER,
    KRC_SASL_GSSAPI,
    KRC_SASL_AWS_MSK_IAM,
};

/* The names of the mechanisms, in the order of the enum. */
#define KRC_SASL_NAMES(between)                                                           \
    "PLAIN" between "SCRAM-SHA-256" between "SCRAM-SHA-512" between "OAUTHBEARER" between \
    "GSSAPI" between "AWS_MSK_IAM"

struct krc_sasl_settings {
    enum krc_sasl_mechanism mechanism;
    const char *username, *password;
    /* For SCRAM, the user name and password are the id and HMAC of a delegation token
     * (tokenauth). */
    bool is_token;
    const char *extensions; /* OAUTHBEARER: NAME=VALUE, separated by commas */
};

#endif
