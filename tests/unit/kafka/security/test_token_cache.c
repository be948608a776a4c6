/*
 * The forms of token files, the lifetimes of tokens, and when a cached one is used.
 */
#include <stdio.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "kafka/security/token_cache.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static struct krc_token_source source;
static struct krc_credential got;
static krc_error error;

static void setup(void)
{
    static char command[600];
    tempdir_make();
    snprintf(command, sizeof command, "cat '%s' 2>/dev/null", tempdir_path("token"));
    source = (struct krc_token_source){
        .command = command, .cache = krc_token_cache_new(), .renewal = {.factor = 800}};
}

static void teardown(void)
{
    krc_token_free(got.token);
    got.token = NULL;
    krc_token_cache_free(source.cache);
    tempdir_remove();
}

static void check_get(int rc, const char *begin, bool is_reused)
{
    krc_token_free(got.token);
    ck_assert_int_eq(krc_token_cache_get(&source, &got, &error), rc);
    ck_assert_int_eq(strncmp(got.token, begin, strlen(begin)), 0);
    ck_assert(got.is_reused == is_reused);
}

/* The times are seconds from now. */
static void issue(const char *header, int issued, int expires)
{
    char claims[100], text[200], token[300];
    long long now = krc_now_ms() / 1000;
    snprintf(claims, sizeof claims, "{\"iat\":%lld,\"exp\":%lld.25}", now + issued, now + expires);
    *krc_base64_encode((uint8_t *)text, krc_bytes_of(claims)) = '\0';
    snprintf(token, sizeof token, "%s.%.*s.", header, (int)strcspn(text, "="), text);
    tempdir_write_text("token", token);
}

START_TEST(files_as_editors_save_them)
{
#define FORM(text) {text, sizeof text - 1}
    static const struct {
        const char *text;
        size_t len;
    } forms[] = {
        FORM("\xef\xbb\xbfx.y\r\n"),
        FORM("\xff\xfex\0.\0y\0\r\0\n\0"),
        FORM("\xfe\xff\0x\0.\0y"),
        FORM("\n\t x.y \n\n"),
        FORM("Bearer x.y"),
        FORM("\"x.y\"\n"),
        FORM("{\"access_token\": \"x.y\"}"),
    };
    source.file = tempdir_path("token");
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        tempdir_write("token", forms[i].text, forms[i].len);
        check_get(KRC_OK, "x.y", false);
        ck_assert_str_eq(got.token, "x.y");
    }
}
END_TEST

START_TEST(one_token_until_it_is_refused)
{
    issue("first", 0, 3600);
    check_get(KRC_OK, "first", false);
    ck_assert_int_gt(got.renew_ms, krc_now_ms());
    issue("second", 0, 3600);
    check_get(KRC_OK, "first", true);
    uint64_t first = got.id;
    krc_token_cache_forget(source.cache, first);
    check_get(KRC_OK, "second", false);
    krc_token_cache_forget(source.cache, first); /* another connection hears of it later */
    check_get(KRC_OK, "second", true);
    source.command = "echo other";
    check_get(KRC_OK, "other", false);
}
END_TEST

START_TEST(a_valid_token_serves_while_renewal_fails)
{
    issue("old", -100000, 3600);
    check_get(KRC_OK, "old", false);
    tempdir_write_text("token", "");
    check_get(KRC_NOT_RENEWED, "old", true);
    ck_assert_ptr_nonnull(strstr(error.message, "it is empty"));
    issue("expired", -100, -10);
    check_get(KRC_OK, "expired", false);
    issue("new", 0, 3600);
    check_get(KRC_OK, "new", false);
}
END_TEST

START_TEST(a_token_without_an_expiry)
{
    tempdir_write_text("token", "first");
    check_get(KRC_OK, "first", false);
    source.renewal.min_period_ms = 900000;
    tempdir_write_text("token", "second");
    check_get(KRC_OK, "second", false);
    check_get(KRC_OK, "second", true);
    ck_assert_int_eq(got.renew_ms, INT64_MAX);
}
END_TEST

START_TEST(times_of_renewal)
{
    struct krc_renewal r = {.factor = 800, .min_period_ms = 60, .buffer_ms = 300};
    ck_assert_int_eq(krc_renewal_ms(&r, 0, 3600, 0), 2880);
    ck_assert_int_eq(krc_renewal_ms(&r, 0, 1000, 0), 700);
    ck_assert_int_eq(krc_renewal_ms(&r, 0, 3600, 2900), 2960);
    ck_assert_int_eq(krc_renewal_ms(&r, 0, 300, 100), 260);
    r.jitter = 50;
    int64_t at_ms = krc_renewal_ms(&r, 0, 3600, 0);
    ck_assert(at_ms >= 2880 && at_ms <= 3060);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        files_as_editors_save_them,
        one_token_until_it_is_refused,
        a_valid_token_serves_while_renewal_fails,
        a_token_without_an_expiry,
        times_of_renewal,
    };
    return run_tests("token_cache", tests, sizeof tests / sizeof *tests, setup, teardown);
}
