/*
 * The AWS credential providers.  Each function fills in `keys` and returns 1, or returns 0 if its
 * provider is not configured.  KRC_E_TIMEOUT: another attempt may succeed.
 */
#ifndef KRC_KAFKA_SECURITY_AWS_PROVIDERS_H
#define KRC_KAFKA_SECURITY_AWS_PROVIDERS_H

#include "base/interrupt.h"
#include "kafka/security/aws/profile.h"
#include "kafka/security/aws/signature.h"

struct krc_aws_search {
    struct krc_aws_profiles profiles;
    struct krc_interrupt interrupt;
    struct krc_aws_keys keys;
};

/* A role to assume.  All fields but `arn` may be NULL. */
struct krc_aws_role {
    const char *arn, *session, *external_id, *seconds, *region;
    /* The file with a web identity token.  If it is NULL, the keys found so far sign the
     * request. */
    const char *token_file;
};

struct krc_aws_texts {
    const char *id, *secret, *token, *expiration;
};

int krc_aws_from_texts(struct krc_aws_search *search, const struct krc_aws_texts *texts,
                       const char *origin, krc_error *error) KRC_MUST_USE;
int krc_aws_from_process(struct krc_aws_search *search, const char *command,
                         krc_error *error) KRC_MUST_USE;
int krc_aws_from_role(struct krc_aws_search *search, const struct krc_aws_role *role,
                      krc_error *error) KRC_MUST_USE;
int krc_aws_from_container(struct krc_aws_search *search, krc_error *error) KRC_MUST_USE;
int krc_aws_from_instance(struct krc_aws_search *search, krc_error *error) KRC_MUST_USE;

/* Returns whether a container's token may be sent to this URL.  The URL must use TLS, or point to
 * loopback or to the ECS or EKS agent. */
bool krc_aws_is_container_url(const char *url);

/* Writes ": CODE: MESSAGE" of an error response, or "".  A message that quotes `secret` is left out. */
enum { KRC_AWS_REASON_SIZE = 300 };
void krc_aws_explain(char reason[KRC_AWS_REASON_SIZE], struct krc_bytes xml, const char *secret);

#endif
