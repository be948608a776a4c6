/* A key file's bytes are wiped from memory, and the unused rest of its buffer is not touched. */
#include <check.h>
#include <sys/stat.h>

#include "base/system.h"
#include "kafka/security/keyfile.h"
#include "tests/support/fake.h"

static size_t wiped;

FAKE(void, krc_wipe, void *secret, size_t len)
{
    wiped += len;
}

static void nothing(void)
{
}

START_TEST(exactly_the_content_is_wiped)
{
    struct krc_keyfile file = {0};
    struct stat status;
    ck_assert_int_eq(stat(__FILE__, &status), 0);
    ck_assert_int_eq(krc_keyfile_read(&file, "ssl.keystore.location", __FILE__, "PEM", NULL),
                     KRC_OK);
    krc_keyfile_wipe(&file);
    ck_assert_uint_eq(wiped, (size_t)status.st_size);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {exactly_the_content_is_wiped};
    return run_tests("kafka/security/keyfile", tests, sizeof tests / sizeof *tests, nothing,
                     nothing);
}
