/*
 * The invariants of a log position; each test violates one.
 */
#include "kafka/logdir/log_position.h"
#include "tests/support/run.h"

static struct krc_segment segments[] = {{.base_offset = 0, .size = 100},
                                        {.base_offset = 50, .size = 100}};
static const struct krc_log log_of_two = {.segments = segments, .segment_count = 2};
static struct krc_log_position at;

static void begin(void)
{
    krc_log_position_init(&at, &log_of_two, 0);
    krc_log_position_move(&at, 1, 60, 70);
    at.end = 100;
    ck_assert_ptr_null(krc_log_position_check(&at));
}

static void nothing(void)
{
}

START_TEST(after_the_last_segment)
{
    at.segment = 3;
    ck_assert_str_eq(krc_log_position_check(&at),
                     "the position is in a segment, or after the last one");
}
END_TEST

START_TEST(outside_the_file)
{
    at.position = -1;
    ck_assert_str_eq(krc_log_position_check(&at), "the position is in the segment's file");
    at.position = 101;
    at.fd = 0;
    ck_assert_str_eq(krc_log_position_check(&at), "the position is in the segment's file");
}
END_TEST

START_TEST(an_open_file_without_a_segment)
{
    at.segment = 2;
    at.fd = 0;
    ck_assert_str_eq(krc_log_position_check(&at), "only a segment's file is open");
}
END_TEST

START_TEST(an_offset_below_the_segment)
{
    at.last_offset = 48;
    ck_assert_str_eq(krc_log_position_check(&at), "the previous offset is not below the segment");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {after_the_last_segment, outside_the_file,
                                  an_open_file_without_a_segment, an_offset_below_the_segment};
    return run_tests("logdir: position", tests, sizeof tests / sizeof *tests, begin, nothing);
}
