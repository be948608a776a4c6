/*
 * The encodings of AWS's profile files.
 */
#include <stdlib.h>
#include <string.h>

#include "kafka/security/aws/profile.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

#define BYTES(literal) literal, sizeof(literal) - 1

static const struct {
    const char *text;
    size_t len;
    const char *fault; /* NULL: it is read */
} files[] = {
    {BYTES("# k\xe4se\r\n[default]\r\nregion = k\xc3\xa4se ; k\xe4se\r\n"), NULL},
    {BYTES("\xff\xfe[\0a\0]\0"), NULL},
    {BYTES("[default]\r\n\r\nregion = k\xe4se\r\n"), "/config: line 3 is not UTF-8"},
    {BYTES("[\0a\0]\0"), "/config: line 1 contains a NUL byte"},
};

START_TEST(only_comments_may_have_other_bytes)
{
    unsetenv("AWS_PROFILE");
    unsetenv("AWS_DEFAULT_PROFILE");
    setenv("AWS_CONFIG_FILE", tempdir_path("config"), 1);
    setenv("AWS_SHARED_CREDENTIALS_FILE", "/dev/null", 1);
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        struct krc_aws_profiles profiles = {0};
        krc_error error;
        tempdir_write("config", files[i].text, files[i].len);
        int rc = krc_aws_profiles_load(&profiles, NULL, &error);
        ck_assert_int_eq(rc, files[i].fault == NULL ? KRC_OK : KRC_E_INVALID);
        ck_assert_msg(rc == KRC_OK || strstr(error.message, files[i].fault), "%s", error.message);
        krc_aws_profiles_free(&profiles);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {only_comments_may_have_other_bytes};
    return run_tests("aws profiles", tests, sizeof tests / sizeof *tests, tempdir_make,
                     tempdir_remove);
}
