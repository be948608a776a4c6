/*
 * The checks of streams: each rule is broken here on purpose.
 */
#include "output/targets/stream.h"
#include "tests/support/run.h"
#include "store_tables/sinks.h"

static struct krc_stored_sink at;
static struct krc_stream out;

static void begin(void)
{
    out = (struct krc_stream){.at = &at};
    at.length = 0;
    ck_assert_ptr_null(krc_stream_check(&out));
}

static void end(void)
{
}

START_TEST(bytes_for_a_closed_file)
{
    out.plain.len = 1;
    ck_assert_str_eq(krc_stream_check(&out), "nothing waits to be written to a closed file");
}
END_TEST

START_TEST(a_frame_in_a_plain_file)
{
    out.state = KRC_STREAM_OPEN;
    out.compressor.count = 1;
    ck_assert_str_eq(krc_stream_check(&out), "only a compressed file has frames");
}
END_TEST

START_TEST(a_length_below_zero)
{
    at.length = -1;
    ck_assert_str_eq(krc_stream_check(&out), "a length is not negative");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {bytes_for_a_closed_file, a_frame_in_a_plain_file,
                                  a_length_below_zero};
    return run_tests("output: invariants of streams", tests, sizeof tests / sizeof *tests, begin,
                     end);
}
