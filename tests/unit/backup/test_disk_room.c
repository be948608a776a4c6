/*
 * When a backup predicts that its disk will be full.
 */
#include "backup/run/disk_room.h"
#include "tests/support/run.h"

#define HOUR INT64_C(3600000)
#define GB INT64_C(1000000000)

static struct krc_growth growth;
static struct statvfs disk;

/* The disk has 1,000 GB and a million inodes. */
static void setup(void)
{
    growth = (struct krc_growth){0};
    disk = (struct statvfs){.f_frsize = 1000, .f_blocks = GB, .f_files = 1000000};
}

static const char *lacks(int64_t hour, int64_t files, int64_t gigabytes)
{
    const struct krc_archive_size size = {files, gigabytes * GB, .measured_ms = 1 + hour * HOUR};
    disk.f_bavail = disk.f_blocks - (fsblkcnt_t)(size.bytes / 1000);
    disk.f_favail = disk.f_files > 0 ? disk.f_files - (fsfilcnt_t)files : 0;
    return krc_predict_shortage(&growth, &size, &disk).of;
}

START_TEST(the_warning_comes_a_week_before_the_disk_is_full)
{
    for (int64_t step = 1; step <= 24; step++) {
        int64_t hour = 0;
        setup();
        while (lacks(hour, 1000 * hour, 0) == NULL)
            hour += step;
        ck_assert_msg(1000 - hour >= 144 && 1000 - hour <= 192, "at hour %d", (int)hour);
        if (24 % step == 0)
            ck_assert_int_ge(1000 - hour, 168);
    }
}
END_TEST

START_TEST(a_large_first_backup_is_no_growth)
{
    ck_assert_ptr_null(lacks(0, 3000, 900));
    ck_assert_ptr_null(lacks(6, 6000, 901));
    ck_assert_pstr_eq(lacks(12, 9000, 910), "space");
    ck_assert_int_gt(growth.full_ms, 0);
    ck_assert_ptr_null(lacks(24, 9000, 500));
    ck_assert_int_eq(growth.full_ms, 0);
}
END_TEST

START_TEST(inodes_count_only_where_the_file_system_has_them)
{
    ck_assert_ptr_null(lacks(0, 3000, 1));
    ck_assert_pstr_eq(lacks(0, 13000, 1), "inodes");
    disk.f_files = 0;
    ck_assert_ptr_null(lacks(0, 13000, 1));
}
END_TEST

START_TEST(a_size_that_prunes_hold_steady_is_no_growth)
{
    for (int64_t hour = 167; hour < 8760; hour++)
        ck_assert_ptr_null(lacks(hour, 5000, 800 + hour % 168));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {the_warning_comes_a_week_before_the_disk_is_full,
                                  a_large_first_backup_is_no_growth,
                                  inodes_count_only_where_the_file_system_has_them,
                                  a_size_that_prunes_hold_steady_is_no_growth};
    return run_tests("disk_room", tests, sizeof tests / sizeof *tests, setup, NULL);
}
