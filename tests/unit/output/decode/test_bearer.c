/*
 * The headers that bearer.auth.* yields for a schema registry.
 */
#include "output/decode/bearer.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

#include <stdio.h>

static krc_config *config;
static struct krc_bearer bearer;
static struct krc_buffer authorization;
static struct krc_http_request request;
static krc_error error;

static void setup(void)
{
    tempdir_make();
    config = krc_config_new();
    bearer = (struct krc_bearer){0};
}

static void teardown(void)
{
    krc_bearer_free(&bearer);
    krc_buffer_free(&authorization);
    krc_config_free(config);
    tempdir_remove();
}

static void set(const char *name, const char *value)
{
    ck_assert_msg(krc_config_set(config, name, value, &error) == KRC_OK, "%s", error.message);
}

static void check_header(const char *expected)
{
    ck_assert_int_eq(krc_bearer_add(&bearer, &request, &authorization, &error), KRC_OK);
    ck_assert_str_eq((char *)authorization.data, expected);
}

START_TEST(inherited_from_sasl)
{
    char command[600];
    snprintf(command, sizeof command, "cat '%s'", tempdir_path("token"));
    set("schema.registry.bearer.auth.credentials.source", "SASL_OAUTHBEARER_INHERIT");
    set("bearer.auth.logical.cluster", "lsrc-1");
    set("sasl.oauthbearer.token.command", command);
    set("sasl.oauthbearer.extensions", "identityPoolId=pool-1,logicalCluster=lkc-1");
    ck_assert_int_eq(krc_bearer_init(&bearer, config, &error), 1);
    tempdir_write_text("token", "first");
    check_header("Authorization: Bearer first");
    ck_assert_str_eq(request.headers[0], "target-sr-cluster: lsrc-1");
    ck_assert_str_eq(request.headers[1], "Confluent-Identity-Pool-Id: pool-1");
    tempdir_write_text("token", "second");
    check_header("Authorization: Bearer first");
    ck_assert(krc_bearer_refused(&bearer));
    check_header("Authorization: Bearer second");
    ck_assert(!krc_bearer_refused(&bearer));
}
END_TEST

START_TEST(an_issuer_needs_a_client)
{
    set("bearer.auth.credentials.source", "OAUTHBEARER");
    set("bearer.auth.issuer.endpoint.url", "https://127.0.0.1/token");
    ck_assert_int_eq(krc_bearer_init(&bearer, config, &error), KRC_E_INVALID);
    ck_assert_ptr_nonnull(strstr(error.message, "bearer.auth.client.secret"));
    set("bearer.auth.client.id", "id");
    set("bearer.auth.client.secret", "secret");
    ck_assert_int_eq(krc_bearer_init(&bearer, config, &error), 1);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {inherited_from_sasl, an_issuer_needs_a_client};
    return run_tests("decode/bearer", tests, sizeof tests / sizeof *tests, setup, teardown);
}
