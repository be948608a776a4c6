/*
 * Looks for AWS credentials in the usual chain of providers.  The first provider that is configured
 * is used.  If it fails, no other provider is tried, because krc would then act under a different
 * identity.
 */
#include "kafka/security/aws/credentials.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/system.h"

enum { RENEW_BEFORE_MS = 5 * 60 * 1000, RENEW_APART_MS = 1000, SOURCE_PROFILES_MAX = 8 };

static const char *either(const char *first, const char *second)
{
    return first != NULL ? first : second;
}

static int from_environment(struct krc_aws_search *s, krc_error *error)
{
    struct krc_aws_texts texts = {krc_aws_variable("AWS_ACCESS_KEY_ID"),
                                  krc_aws_variable("AWS_SECRET_ACCESS_KEY"),
                                  .token = either(krc_aws_variable("AWS_SESSION_TOKEN"),
                                                  krc_aws_variable("AWS_SECURITY_TOKEN"))};
    return texts.id == NULL && texts.secret == NULL
               ? 0
               : krc_aws_from_texts(s, &texts, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
                                    error);
}

static int from_web_identity(struct krc_aws_search *s, krc_error *error)
{
    const struct krc_aws_profiles *p = &s->profiles;
    struct krc_aws_role role = {
        krc_aws_setting(p, "AWS_ROLE_ARN", "role_arn"),
        krc_aws_setting(p, "AWS_ROLE_SESSION_NAME", "role_session_name"),
        .token_file = krc_aws_setting(p, "AWS_WEB_IDENTITY_TOKEN_FILE", "web_identity_token_file")};
    if (role.token_file == NULL)
        return 0;
    return role.arn != NULL
               ? krc_aws_from_role(s, &role, error)
               : krc_fail(error, KRC_E_INVALID,
                          "AWS_WEB_IDENTITY_TOKEN_FILE needs a role: set AWS_ROLE_ARN");
}

/* ---- Profiles -------------------------------------------------------------------------------- */

#define IN_PROFILE(setting) krc_aws_profile_get(&s->profiles, name, setting)

static int from_profile(struct krc_aws_search *s, const char *name, int depth, krc_error *error);

static int refuse_profile(const char *name, const char *why, krc_error *error)
{
    return krc_fail(error, KRC_E_REFUSED, "cannot use the AWS profile \"%s\": %s", name, why);
}

static int from_source(struct krc_aws_search *s, const char *name, int depth, krc_error *error)
{
    const char *profile = IN_PROFILE("source_profile"), *source = IN_PROFILE("credential_source");
    if (profile != NULL)
        return depth < SOURCE_PROFILES_MAX
                   ? from_profile(s, profile, depth + 1, error)
                   : refuse_profile(name, "source_profile leads in a circle", error);
    return source == NULL                                   ? 0
           : strcasecmp(source, "Environment") == 0         ? from_environment(s, error)
           : strcasecmp(source, "EcsContainer") == 0        ? krc_aws_from_container(s, error)
           : strcasecmp(source, "Ec2InstanceMetadata") == 0 ? krc_aws_from_instance(s, error)
                                                            : 0;
}

static int from_profile_role(struct krc_aws_search *s, const char *name, int depth,
                             krc_error *error)
{
    struct krc_aws_role role = {IN_PROFILE("role_arn"), IN_PROFILE("role_session_name"),
                                IN_PROFILE("external_id"), IN_PROFILE("duration_seconds"),
                                .token_file = IN_PROFILE("web_identity_token_file")};
    int found = role.token_file != NULL ? 1 : from_source(s, name, depth, error);
    KRC_TRY(found);
    return found ? krc_aws_from_role(s, &role, error)
                 : refuse_profile(name,
                                  "role_arn needs credentials from source_profile, "
                                  "credential_source or web_identity_token_file",
                                  error);
}

/* Takes a profile's static keys.  Keys and token belong together, so they come from one file. */
static int from_keys(struct krc_aws_search *s, enum krc_aws_file file, const char *name,
                     krc_error *error)
{
#define IN_FILE(setting) krc_aws_file_get(&s->profiles, file, name, setting)
    struct krc_aws_texts texts = {
        IN_FILE("aws_access_key_id"), IN_FILE("aws_secret_access_key"),
        .token = either(IN_FILE("aws_session_token"), IN_FILE("aws_security_token"))};
#undef IN_FILE
    return texts.id == NULL && texts.secret == NULL
               ? 0
               : krc_aws_from_texts(s, &texts, "the profile", error);
}

static int refuse_sign_in(const char *name, krc_error *error)
{
    return refuse_profile(
        name,
        "krc does not sign in with SSO or MFA; use another profile with "
        "\"credential_process = aws configure export-credentials --profile NAME\"",
        error);
}

/* Gets credentials from a profile.  The keys of a source profile come before its role, so a profile
 * can be its own source. */
static int from_profile(struct krc_aws_search *s, const char *name, int depth, krc_error *error)
{
    const char *command = IN_PROFILE("credential_process");
    if (IN_PROFILE("role_arn") != NULL && (depth == 0 || IN_PROFILE("aws_access_key_id") == NULL ||
                                           IN_PROFILE("web_identity_token_file") != NULL))
        return IN_PROFILE("mfa_serial") == NULL ? from_profile_role(s, name, depth, error)
                                                : refuse_sign_in(name, error);
    int found = from_keys(s, KRC_AWS_CREDENTIALS, name, error);
    if (found == 0)
        found = command != NULL ? krc_aws_from_process(s, command, error)
                                : from_keys(s, KRC_AWS_CONFIG, name, error);
    bool signs_in = IN_PROFILE("sso_account_id") != NULL || IN_PROFILE("login_session") != NULL;
    return found == 0 && signs_in ? refuse_sign_in(name, error) : found;
}

static bool chains_to_role(const struct krc_aws_search *s, const char *name)
{
    return IN_PROFILE("role_arn") != NULL && IN_PROFILE("web_identity_token_file") == NULL &&
           (IN_PROFILE("source_profile") != NULL || IN_PROFILE("credential_source") != NULL);
}

/* ---- The provider chain --------------------------------------------------------------------- */

/* Tries the default providers in order.  A profile's chain of roles comes before a web identity in
 * botocore, and after it in Java. */
static int from_usual_places(const struct krc_aws_credentials *c, struct krc_aws_search *s,
                             krc_error *error)
{
    int found = from_environment(s, error);
    if (found == 0 && (c->is_for_msk || !chains_to_role(s, s->profiles.chosen)))
        found = from_web_identity(s, error);
    if (found == 0)
        found = from_profile(s, s->profiles.chosen, 0, error);
    if (found == 0)
        found = krc_aws_from_container(s, error);
    return found == 0 ? krc_aws_from_instance(s, error) : found;
}

/* Gets credentials as sasl.jaas.config says.  Its options are alternatives: the profile, the role,
 * or the default providers. */
static int from_anywhere(const struct krc_aws_credentials *c, struct krc_aws_search *s,
                         krc_error *error)
{
    int found = c->profile != NULL ? from_profile(s, c->profile, 0, error) : 0;
    if (found != 0)
        return found;
    if (c->given.id != NULL || c->given.secret != NULL)
        found = krc_aws_from_texts(s, &c->given, "sasl.jaas.config", error);
    else if (c->role.arn != NULL || strcmp(either(c->adds_defaults, "true"), "true") == 0)
        found = from_usual_places(c, s, error);
    else
        return krc_fail(error, KRC_E_REFUSED,
                        "no AWS credentials: with awsAddDefaultProviders=false, sasl.jaas.config "
                        "needs awsRoleArn, or awsProfileName of a profile that has credentials");
    return found > 0 && c->role.arn != NULL ? krc_aws_from_role(s, &c->role, error) : found;
}

/* Loads the profiles and searches for credentials.  If an earlier search succeeded, finding nothing
 * is a retriable error, because the provider is probably just unavailable. */
static int search(const struct krc_aws_credentials *c, struct krc_aws_search *s, krc_error *error)
{
    KRC_TRY(krc_check_interrupt(&s->interrupt, "getting AWS credentials", error));
    KRC_TRY(krc_aws_profiles_load(&s->profiles, krc_aws_profile_name(c), error));
    int found = from_anywhere(c, s, error);
    if (found == 0)
        return krc_fail(error, c->id > 0 ? KRC_E_TIMEOUT : KRC_E_REFUSED,
                        "no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
                        "AWS_PROFILE, or give the container or the instance a role");
    return found;
}

const char *krc_aws_profile_name(const struct krc_aws_credentials *c)
{
    return c->is_for_msk ? either(c->profile, krc_aws_variable("AWS_PROFILE")) : NULL;
}

/* Looks up the keys again, and schedules the next attempt, even after a failure.  The next attempt
 * comes RENEW_BEFORE_MS before the expiry, or after half of the remaining time if that is later.
 * Keys without an expiry are looked up again too, because another program may rotate the keys in a
 * file. */
static int renew(struct krc_aws_credentials *c, const struct krc_interrupt *interrupt,
                 krc_error *error)
{
    struct krc_aws_search s = {.interrupt = *interrupt};
    int rc = search(c, &s, error);
    if (rc >= 0) {
        c->keys = s.keys;
        c->id++;
    }
    krc_aws_profiles_free(&s.profiles);
    krc_wipe(&s.keys, sizeof s.keys);
    int64_t now_ms = krc_now_ms();
    int64_t left_ms =
        c->keys.expires_ms == INT64_MAX ? 2 * RENEW_BEFORE_MS : c->keys.expires_ms - now_ms;
    int64_t wait_ms = left_ms - krc_least(left_ms / 2, RENEW_BEFORE_MS);
    c->renew_ms = 0;
    if (rc < 0 && left_ms <= 0)
        return rc;
    c->renew_ms = now_ms + (left_ms > 0 ? wait_ms : RENEW_APART_MS);
    return rc < 0 ? KRC_NOT_RENEWED : KRC_OK;
}

int krc_aws_credentials_get(struct krc_aws_credentials *c, uint64_t refused,
                            const struct krc_interrupt *interrupt, struct krc_aws_keys *keys,
                            struct krc_credential *about, krc_error *error)
{
    pthread_mutex_lock(&c->mutex);
    if (refused == c->id)
        c->keys.expires_ms = c->renew_ms = 0;
    uint64_t before = c->id;
    int rc = krc_now_ms() >= c->renew_ms ? renew(c, interrupt, error) : KRC_OK;
    *keys = c->keys;
    *about = (struct krc_credential){
        .id = rc >= 0 ? c->id : 0, .is_reused = c->id == before, .renew_ms = c->renew_ms};
    pthread_mutex_unlock(&c->mutex);
    return rc;
}

void krc_aws_credentials_init(struct krc_aws_credentials *c)
{
    memset(c, 0, sizeof *c);
    pthread_mutex_init(&c->mutex, NULL);
}

void krc_aws_credentials_free(struct krc_aws_credentials *c)
{
    krc_wipe(&c->keys, sizeof c->keys);
    pthread_mutex_destroy(&c->mutex);
}
