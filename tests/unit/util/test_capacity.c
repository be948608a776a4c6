/*
 * The limits of containers, as Linux shows them, and the number of threads.
 */
#include <stdio.h>
#include <sys/resource.h>

#include "tests/support/run.h"
#include "tests/support/tempdir.h"
#include "util/capacity.h"

static void expect_limits(const char *groups, int64_t processors, int64_t bytes)
{
    struct krc_capacity c = {64, 1000000};
    char list[4096];
    tempdir_write_text("list", groups);
    snprintf(list, sizeof list, "%s", tempdir_path("list"));
    krc_apply_control_groups(&c, list, tempdir_path("fs"));
    ck_assert_int_eq(c.processors, processors);
    ck_assert_int_eq(c.bytes, bytes);
}

START_TEST(the_least_limit_of_a_group_and_its_parents_counts)
{
    tempdir_mkdir("fs");
    tempdir_mkdir("fs/pod");
    tempdir_mkdir("fs/pod/app");
    tempdir_write_text("fs/pod/app/cpu.max", "max 100000\n");
    tempdir_write_text("fs/pod/app/memory.max", "max\n");
    expect_limits("0::/pod/app\n", 64, 1000000);
    tempdir_write_text("fs/pod/cpu.max", "250000 100000\n");
    tempdir_write_text("fs/pod/memory.max", "9000\n");
    tempdir_write_text("fs/pod/app/memory.max", "5000\n");
    expect_limits("0::/pod/app\n", 3, 5000);
    expect_limits("0::/other\n", 64, 1000000);
    tempdir_write_text("fs/cpu.max", "50000 100000\n");
    expect_limits("0::/\n", 1, 1000000);
}
END_TEST

START_TEST(version_1_shows_a_container_its_group_at_the_mount)
{
    static const char groups[] = "5:pids:/docker/1\n4:cpu,cpuacct:/docker/1\n3:memory:/docker/1\n";
    tempdir_mkdir("fs");
    tempdir_mkdir("fs/cpu,cpuacct");
    tempdir_mkdir("fs/memory");
    tempdir_write_text("fs/cpu,cpuacct/cpu.cfs_quota_us", "-1\n");
    tempdir_write_text("fs/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
    tempdir_write_text("fs/memory/memory.limit_in_bytes", "9223372036854771712\n");
    expect_limits(groups, 64, 1000000);
    tempdir_write_text("fs/cpu,cpuacct/cpu.cfs_quota_us", "200000\n");
    tempdir_write_text("fs/memory/memory.limit_in_bytes", "7000\n");
    expect_limits(groups, 2, 7000);
}
END_TEST

START_TEST(only_the_automatic_number_is_limited)
{
    struct rlimit files;
    ck_assert_uint_eq(krc_count_threads(0, 100), 1);
    ck_assert_uint_eq(krc_count_threads(KRC_AUTO_JOBS, 0), 1);
    ck_assert_uint_eq(krc_count_threads(KRC_AUTO_JOBS, 1), 1);
    ck_assert_uint_le(krc_count_threads(KRC_AUTO_JOBS, 2), 2);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &files), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){100, files.rlim_max}), 0);
    ck_assert_uint_eq(krc_count_threads(KRC_AUTO_JOBS, 100), 1);
    ck_assert_uint_eq(krc_count_threads(40, 1), 40);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {the_least_limit_of_a_group_and_its_parents_counts,
                                  version_1_shows_a_container_its_group_at_the_mount,
                                  only_the_automatic_number_is_limited};
    return run_tests("util: capacity", tests, sizeof tests / sizeof *tests, tempdir_make,
                     tempdir_remove);
}
