/*
 * Finds AWS credentials where AWS's own tools look, and renews them before they expire.
 */
#ifndef KRC_KAFKA_SECURITY_AWS_CREDENTIALS_H
#define KRC_KAFKA_SECURITY_AWS_CREDENTIALS_H

#include <pthread.h>

#include "kafka/security/aws/providers.h"
#include "kafka/security/credential.h"

struct krc_aws_credentials {
    /* If these options are all zero, credentials are found as botocore finds them.  For MSK, they
     * are found as AWS's Java library does with these options. */
    bool is_for_msk;
    const char *profile, *adds_defaults;
    struct krc_aws_texts given;
    /* The role to assume, using the keys in `given`, or else the keys that a provider has. */
    struct krc_aws_role role;

    pthread_mutex_t mutex;
    struct krc_aws_keys keys;
    uint64_t id; /* identifies `keys`; 0: no keys were ever found */
    int64_t renew_ms;
};

void krc_aws_credentials_init(struct krc_aws_credentials *credentials);
void krc_aws_credentials_free(struct krc_aws_credentials *credentials);

/* Returns the profile name to pass to krc_aws_profiles_load. */
const char *krc_aws_profile_name(const struct krc_aws_credentials *credentials);

/* Gets the current keys, and renews them if needed.  It blocks, and any thread may call it.
 * `refused` is the id of keys that a server has rejected, or 0.  `about` is filled in, except for
 * its token.  May return KRC_NOT_RENEWED.  After KRC_E_TIMEOUT, another attempt may succeed. */
int krc_aws_credentials_get(struct krc_aws_credentials *credentials, uint64_t refused,
                            const struct krc_interrupt *interrupt, struct krc_aws_keys *keys,
                            struct krc_credential *about, krc_error *error) KRC_MUST_USE;

#endif
