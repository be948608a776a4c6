/*
 * Amazon MSK's IAM authentication.  Its code (aws/msk.c) is reached through a table, so that a program
 * that links libkrc.a has it only if it asks for it (krc_use_aws).
 */
#ifndef KRC_KAFKA_SECURITY_IAM_H
#define KRC_KAFKA_SECURITY_IAM_H

#include <string.h>

#include "base/interrupt.h"
#include "kafka/security/credential.h"

#define KRC_IAM_PACKAGE "software.amazon.msk.auth.iam."

/* Whether a property of Java's client names a callback handler of AWS's library. */
static inline bool krc_names_iam_handler(const char *name, const char *value)
{
    return (strcmp(name, "sasl.login.callback.handler.class") == 0 ||
            strcmp(name, "sasl.client.callback.handler.class") == 0) &&
           strstr(value, KRC_IAM_PACKAGE) != NULL;
}

struct krc_iam;

struct krc_iam_ops {
    /* For OAUTHBEARER, or else for AWS_MSK_IAM.  NULL: out of memory. */
    struct krc_iam *(*create)(bool is_bearer);
    void (*destroy)(struct krc_iam *iam);
    /* An option of sasl.jaas.config, whose value must stay valid.  False: there is no such option. */
    bool (*take_option)(struct krc_iam *iam, const char *name, const char *value);
    /* The token for a broker; without a host it only renews.  See krc_aws_credentials_get. */
    int (*get)(struct krc_iam *iam, const char *host, uint64_t refused,
               const struct krc_interrupt *interrupt, struct krc_credential *credential,
               krc_error *error);
};

/* Set when the program is loaded; NULL: it lacks that code. */
extern const struct krc_iam_ops *krc_linked_iam;

#endif
