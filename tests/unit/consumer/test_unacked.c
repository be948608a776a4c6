/*
 * The checks of unacknowledged batches: each rule is broken here on purpose.
 */
#include "consumer/unacked.h"
#include "tests/support/run.h"

static struct krc_unacked unacked;
static uint64_t numbers[3];

static void begin(void)
{
    static const struct krc_records held;
    krc_error error;
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(krc_unacked_reserve(&unacked, &error), KRC_OK);
        krc_unacked_add(&unacked, &(struct krc_unacked_range){.from = 10 * i,
                                                              .to = 10 * i + 10,
                                                              .records = &held,
                                                              .number = &numbers[i]});
    }
    ck_assert_ptr_null(krc_unacked_check(&unacked));
}

static void end(void)
{
    krc_unacked_free(&unacked);
}

START_TEST(a_capacity_that_does_not_wrap)
{
    unacked.capacity = 3;
    ck_assert_str_eq(krc_unacked_check(&unacked), "the ring's capacity is a power of two");
}
END_TEST

START_TEST(more_than_there_is_room_for)
{
    unacked.end = unacked.first + unacked.capacity + 1;
    ck_assert_str_eq(krc_unacked_check(&unacked), "the ring holds what is in use");
}
END_TEST

START_TEST(ranges_that_overlap)
{
    unacked.ring[1].to = 25;
    ck_assert_str_eq(krc_unacked_check(&unacked), "ranges follow each other");
}
END_TEST

START_TEST(a_batch_with_another_number)
{
    numbers[1] = 7;
    ck_assert_str_eq(krc_unacked_check(&unacked), "a batch that is held knows its number");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_capacity_that_does_not_wrap, more_than_there_is_room_for,
                                  ranges_that_overlap, a_batch_with_another_number};
    return run_tests("unacked", tests, sizeof tests / sizeof *tests, begin, end);
}
