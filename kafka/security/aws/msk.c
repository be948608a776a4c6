/*
 * Implements the IAM authentication of Amazon MSK.  A client of MSK signs a request for
 * kafka-cluster:Connect, and hands it to the broker:
 *
 *     AWS_MSK_IAM    for the broker's host; a JSON object of the parameters, in lower case
 *     OAUTHBEARER    for kafka.REGION.amazonaws.com; the URL, in base64url without padding
 */
#include <ctype.h>
#include <stdio.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/system.h"
#include "kafka/security/aws/credentials.h"
#include "kafka/security/iam.h"

struct krc_iam {
    bool is_bearer;
    struct krc_aws_credentials credentials;
};

static struct krc_iam *create(bool is_bearer)
{
    struct krc_iam *iam = malloc(sizeof *iam);
    if (iam != NULL) {
        iam->is_bearer = is_bearer;
        krc_aws_credentials_init(&iam->credentials);
        iam->credentials.is_for_msk = true;
        /* IAM policies may refer to this default session name. */
        iam->credentials.role.session = "aws-msk-iam-auth";
    }
    return iam;
}

static void destroy(struct krc_iam *iam)
{
    krc_aws_credentials_free(&iam->credentials);
    free(iam);
}

/* Sets an option of sasl.jaas.config. awsShouldUseFips only makes Java's library heed
 * AWS_USE_FIPS_ENDPOINT, which krc always does.  The last three options concern the logging and the
 * retries of Java's library. */
static bool take_option(struct krc_iam *iam, const char *name, const char *value)
{
    struct krc_aws_credentials *c = &iam->credentials;
    const char *unused;
    const struct {
        const char *name, **to;
    } options[] = {
        {"awsProfileName", &c->profile},
        {"awsRoleArn", &c->role.arn},
        {"awsRoleSessionName", &c->role.session},
        {"awsRoleExternalId", &c->role.external_id},
        {"awsStsRegion", &c->role.region},
        {"awsRoleAccessKeyId", &c->given.id},
        {"awsRoleSecretAccessKey", &c->given.secret},
        {"awsRoleSessionToken", &c->given.token},
        {"awsAddDefaultProviders", &c->adds_defaults},
        {"awsShouldUseFips", &unused},
        {"awsDebugCreds", &unused},
        {"awsMaxRetries", &unused},
        {"awsMaxBackOffTimeMs", &unused},
    };
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (strcmp(name, options[i].name) == 0) {
            *options[i].to = value;
            return true;
        }
    return false;
}

/* Extracts the region from a host such as b-1.NAME.ID.c2.kafka.REGION.amazonaws.com.  Hosts with
 * kafka-serverless and hosts in China work too. */
static bool region_in_host(const char *host, char region[KRC_AWS_REGION_SIZE])
{
    const char *end = strstr(host, ".amazonaws.com"), *begin = end;
    if (end == NULL)
        return false;
    while (begin > host && begin[-1] != '.')
        begin--;
    snprintf(region, KRC_AWS_REGION_SIZE, "%.*s", (int)(end - begin), begin);
    return strlen(region) > 3 && region[2] == '-';
}

static int find_region(const struct krc_iam *iam, const char *host,
                       char region[KRC_AWS_REGION_SIZE], krc_error *error)
{
    struct krc_aws_profiles profiles;
    if (region_in_host(host, region))
        return KRC_OK;
    int rc = krc_aws_profiles_load(&profiles, krc_aws_profile_name(&iam->credentials), error);
    const char *set = krc_aws_region(&profiles);
    if (set != NULL)
        snprintf(region, KRC_AWS_REGION_SIZE, "%s", set);
    else if (rc >= 0)
        rc = krc_fail(error, KRC_E_REFUSED, "the host name %s has no AWS region: set AWS_REGION",
                      host);
    krc_aws_profiles_free(&profiles);
    return rc;
}

/* The request's parameters, both as a query string and as JSON. */
struct msk_request {
    struct krc_strbuf query, json;
};

static void add_parameter(struct msk_request *r, const char *name, const char *value)
{
    krc_build(&r->query, "%s%s=", r->query.buffer.len > 0 ? "&" : "", name);
    krc_build_url(&r->query, value, "");
    krc_build(&r->json, ",\"");
    for (; *name != '\0'; name++)
        krc_build(&r->json, "%c", tolower((unsigned char)*name));
    krc_build(&r->json, "\":");
    krc_build_json(&r->json, value);
}

static int write_request(struct msk_request *r, const struct krc_aws_scope *scope, const char *host,
                         krc_error *error)
{
    char credential[sizeof scope->keys->id + sizeof scope->text], signature[KRC_AWS_HASH_SIZE];
    snprintf(credential, sizeof credential, "%s/%s", scope->keys->id, scope->text);
    krc_build(&r->json, "{\"version\":\"2020_10_22\",\"host\":");
    krc_build_json(&r->json, host);
    add_parameter(r, "Action", "kafka-cluster:Connect");
    add_parameter(r, "X-Amz-Algorithm", KRC_AWS_ALGORITHM);
    add_parameter(r, "X-Amz-Credential", credential);
    add_parameter(r, "X-Amz-Date", scope->time);
    add_parameter(r, "X-Amz-Expires", "900");
    if (scope->keys->token[0] != '\0')
        add_parameter(r, "X-Amz-Security-Token", scope->keys->token);
    add_parameter(r, "X-Amz-SignedHeaders", "host");
    KRC_TRY(krc_aws_sign_query(scope, host, krc_built(&r->query), signature, error));
    add_parameter(r, "X-Amz-Signature", signature);
    add_parameter(r, "User-Agent", "krc");
    krc_build(&r->json, "}");
    KRC_TRY(krc_strbuf_check(&r->query, error));
    return krc_strbuf_check(&r->json, error);
}

static char *bearer_token(const char *host, const char *query)
{
    struct krc_strbuf url = {0};
    krc_build(&url, "https://%s/?%s", host, query);
    char *token = url.has_failed ? NULL : malloc(krc_base64_size(url.buffer.len) + 1);
    if (token != NULL)
        *krc_base64_encode((uint8_t *)token, krc_built_bytes(&url)) = '\0';
    for (char *at = token; at != NULL && (at = strpbrk(at, "+/=")) != NULL;)
        *at = *at == '+' ? '-' : *at == '/' ? '_' : '\0';
    krc_strbuf_free(&url);
    return token;
}

static int make_token(const struct krc_iam *iam, const struct krc_aws_keys *keys, const char *host,
                      char **token, krc_error *error)
{
    char region[KRC_AWS_REGION_SIZE], service[sizeof region + 24];
    struct msk_request r = {0};
    KRC_TRY(find_region(iam, host, region, error));
    KRC_TRY(krc_aws_check_region(region, error));
    snprintf(service, sizeof service, "kafka.%s.amazonaws.com", region);
    struct krc_aws_scope scope = krc_aws_scope_of(keys, region, "kafka-cluster", krc_now_ms());
    int rc = write_request(&r, &scope, iam->is_bearer ? service : host, error);
    if (rc >= 0 && (*token = iam->is_bearer ? bearer_token(service, krc_built(&r.query))
                                            : strdup(krc_built(&r.json))) == NULL)
        rc = krc_fail_nomem(error, r.json.buffer.len);
    krc_strbuf_free(&r.query);
    krc_strbuf_free(&r.json);
    return rc;
}

static int get(struct krc_iam *iam, const char *host, uint64_t refused,
               const struct krc_interrupt *interrupt, struct krc_credential *credential,
               krc_error *error)
{
    struct krc_aws_keys keys;
    int got =
        krc_aws_credentials_get(&iam->credentials, refused, interrupt, &keys, credential, error);
    int rc = got >= 0 && host != NULL ? make_token(iam, &keys, host, &credential->token, error) : 0;
    krc_wipe(&keys, sizeof keys);
    return rc < 0 ? rc : got;
}

/* Registers the IAM code at load time. libkrc.so always contains this file; with libkrc.a, it is
 * linked only if the program calls krc_use_aws. */
__attribute__((constructor)) static void announce(void)
{
    static const struct krc_iam_ops ops = {create, destroy, take_option, get};
    krc_linked_iam = &ops;
}

void krc_use_aws(void)
{
    if (krc_linked_iam == NULL) /* another constructor has called this function before ours ran */
        announce();
}
