/*
 * The checks of output files: each rule is broken here on purpose.
 */
#include "replay/sink/outfile.h"
#include "tests/support/run.h"

static struct krc_outfile out;

static void begin(void)
{
    krc_outfile_init(&out, NULL);
    ck_assert_ptr_null(krc_outfile_check(&out));
}

static void end(void)
{
}

START_TEST(bytes_for_a_closed_file)
{
    out.plain.len = 1;
    ck_assert_str_eq(krc_outfile_check(&out), "nothing waits to be written to a closed file");
}
END_TEST

START_TEST(a_frame_in_a_plain_file)
{
    out.fd = 1;
    out.compressor.count = 1;
    ck_assert_str_eq(krc_outfile_check(&out), "only a compressed file has frames");
}
END_TEST

START_TEST(bytes_on_disk_that_were_not_written)
{
    out.sent = 1;
    ck_assert_str_eq(krc_outfile_check(&out), "only written bytes go to the disk");
}
END_TEST

START_TEST(a_length_below_zero)
{
    out.length = -1;
    ck_assert_str_eq(krc_outfile_check(&out), "a length is not negative");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {bytes_for_a_closed_file, a_frame_in_a_plain_file,
                                  bytes_on_disk_that_were_not_written, a_length_below_zero};
    return run_tests("replay/outfile", tests, sizeof tests / sizeof *tests, begin, end);
}
