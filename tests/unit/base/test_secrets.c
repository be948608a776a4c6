/*
 * What a message hides, and what it keeps.
 */
#include <stdio.h>

#include "base/secrets.h"
#include "base/shell.h"
#include "tests/support/run.h"

static const char *hidden(const char *message, size_t size)
{
    static char text[200];
    snprintf(text, size, "%s", message);
    krc_hide_secrets(text, size);
    return text;
}

START_TEST(secrets_are_hidden)
{
    static const char *const cases[][2] = {
        {"open pg://u:p/a@b@host/db: denied", "open pg://[hidden]@host/db: denied"},
        {"https://key@a, http://u:p q@b", "https://[hidden]@a, http://[hidden]@b"},
        {"\"a password=\"b c\";\": wrong", "\"a password=[hidden]\": wrong"},
        {"open a/API_TOKEN = b c: denied", "open a/API_TOKEN =[hidden]"},
        {"get http://a/?client_secret=b failed", "get http://a/?client_secret=[hidden] failed"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        ck_assert(krc_has_secret(cases[i][0]));
        ck_assert_str_eq(hidden(cases[i][0], 200), cases[i][1]);
        ck_assert_str_eq(hidden(cases[i][1], 200), cases[i][1]);
    }
    ck_assert_str_eq(hidden("pwd=a", 6), "pwd=");
    ck_assert_str_eq(hidden("s3://a:b@host", 16), "s3://[hidden]@h");
    ck_assert_int_eq(strcmp(KRC_SHELL("--store", "pg://u:p@host"), "--store <...>"), 0);
}
END_TEST

START_TEST(other_text_stays)
{
    static const char *const texts[] = {
        "s3://bucket/a:b@c",  "http://host:8081/subjects/a@b", "http://[::1]:80/a@b",
        "s3://bucket: use @", "set sasl.password or token=",   "secrets/dt=2026/a"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        ck_assert_msg(!krc_has_secret(texts[i]), "%s", texts[i]);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {secrets_are_hidden, other_text_stays};
    return run_tests("secrets", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
