/*
 * Reads AWS's own settings: environment variables, and the profiles in ~/.aws/config and
 * ~/.aws/credentials.  An empty value counts as unset, and is returned as NULL.
 */
#ifndef KRC_KAFKA_SECURITY_AWS_PROFILE_H
#define KRC_KAFKA_SECURITY_AWS_PROFILE_H

#include "base/strbuf.h"

struct krc_aws_profiles {
    const char *chosen;
    /* Each entry is a section, a name and a value, each followed by a NUL.  Of duplicates, the last
     * entry wins. */
    struct krc_strbuf entries;
    size_t credentials_at; /* where the entries of the credentials file begin */
};

/* Loads both files and chooses the profile `name`, or the environment's profile if `name` is NULL.
 * KRC_E_INVALID: a named profile does not exist.  Free `profiles` even after an error. */
int krc_aws_profiles_load(struct krc_aws_profiles *profiles, const char *name,
                          krc_error *error) KRC_MUST_USE;
void krc_aws_profiles_free(struct krc_aws_profiles *profiles);

const char *krc_aws_variable(const char *name);

/* Returns a setting of a profile.  A nested setting has a name such as "s3.addressing_style". */
const char *krc_aws_profile_get(const struct krc_aws_profiles *profiles, const char *profile,
                                const char *name);

/* Like krc_aws_profile_get, but looks in only one of the two files. */
enum krc_aws_file { KRC_AWS_CONFIG, KRC_AWS_CREDENTIALS };
const char *krc_aws_file_get(const struct krc_aws_profiles *profiles, enum krc_aws_file file,
                             const char *profile, const char *name);

/* Returns the environment variable, or else the chosen profile's setting. */
const char *krc_aws_setting(const struct krc_aws_profiles *profiles, const char *variable,
                            const char *name);
bool krc_aws_is_true(const char *value);

enum { KRC_AWS_REGION_SIZE = 64 };
const char *krc_aws_region(const struct krc_aws_profiles *profiles);
int krc_aws_check_region(const char *region, krc_error *error) KRC_MUST_USE;

struct krc_aws_endpoint {
    char scheme[8], host[320]; /* `host` may include a port */
    char path[256];            /* without a slash at its end */
    bool is_custom;
};

int krc_aws_parse_endpoint(struct krc_aws_endpoint *endpoint, const char *url,
                           krc_error *error) KRC_MUST_USE;

/* Determines the endpoint of `service`, which is "s3" or "sts". */
int krc_aws_endpoint_of(struct krc_aws_endpoint *endpoint, const struct krc_aws_profiles *profiles,
                        const char *service, const char *region, krc_error *error) KRC_MUST_USE;

/* Reads a text file, without the blanks at its end.  Wipe `text` even after an error. */
int krc_aws_read_file(const char *path, struct krc_buffer *text, krc_error *error) KRC_MUST_USE;

#endif
