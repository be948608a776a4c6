/*
 * Amazon MSK's IAM authentication.  Its code (aws/msk.c) is reached through a table, so that a
 * program that links libkrc.a contains that code only if it calls krc_use_aws.
 */
#ifndef KRC_KAFKA_SECURITY_IAM_H
#define KRC_KAFKA_SECURITY_IAM_H

#include <string.h>

#include "base/interrupt.h"
#include "kafka/security/credential.h"

#define KRC_IAM_PACKAGE "software.amazon.msk.auth.iam."

/* Returns whether a property of Java's client names a callback handler of AWS's library. */
static inline bool krc_names_iam_handler(const char *name, const char *value)
{
    return (strcmp(name, "sasl.login.callback.handler.class") == 0 ||
            strcmp(name, "sasl.client.callback.handler.class") == 0) &&
           strstr(value, KRC_IAM_PACKAGE) != NULL;
}

struct krc_iam;

struct krc_iam_ops {
    /* Creates the state for OAUTHBEARER if `is_bearer`, else for AWS_MSK_IAM.  NULL: out of
     * memory. */
    struct krc_iam *(*create)(bool is_bearer);
    void (*destroy)(struct krc_iam *iam);
    /* Sets an option of sasl.jaas.config, whose value must stay valid.  False: there is no such
     * option. */
    bool (*take_option)(struct krc_iam *iam, const char *name, const char *value);
    /* Gets the token for a broker.  Without a host, it only renews the AWS credentials.  See
     * krc_aws_credentials_get. */
    int (*get)(struct krc_iam *iam, const char *host, uint64_t refused,
               const struct krc_interrupt *interrupt, struct krc_credential *credential,
               krc_error *error);
};

/* Set when the program is loaded.  NULL if the IAM code is not linked in. */
extern const struct krc_iam_ops *krc_linked_iam;

#endif
