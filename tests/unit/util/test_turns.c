/*
 * Work in threads reports as one thread would, whichever item is slow or fails.
 */
#include <stdatomic.h>
#include <unistd.h>

#include "tests/support/run.h"
#include "util/turns.h"

enum { ITEMS = 200, REPORTS_EVERY = 7, THREADS_MAX = 5 };

struct story {
    size_t fails_from, unfinishable;
    int said[2 * ITEMS]; /* an item's number at its end, and the negative one for its report */
    size_t count;
    atomic_size_t worked;
};

static int work(void *arg, const struct krc_turn *turn, krc_error *error)
{
    struct story *s = arg;
    usleep((useconds_t)(turn->item * 7919 % 5 * 100));
    s->worked++;
    if (turn->item % REPORTS_EVERY == 1 && krc_await_turn(turn))
        s->said[s->count++] = -(int)turn->item;
    return turn->item >= s->fails_from ? krc_fail(error, KRC_E_IO, "item %zu", turn->item) : KRC_OK;
}

static int finish(void *arg, size_t item, krc_error *error)
{
    struct story *s = arg;
    s->said[s->count++] = (int)item;
    return item == s->unfinishable ? krc_fail(error, KRC_E_STATE, "end of %zu", item) : KRC_OK;
}

static int tell(struct story *s, size_t threads, krc_error *error)
{
    return krc_work_in_turns(&(struct krc_work_in_turns){ITEMS, threads, work, finish, s}, error);
}

static void expect_story_of_one_thread(size_t fails_from, size_t unfinishable, const char *message)
{
    struct story alone = {fails_from, .unfinishable = unfinishable};
    krc_error error = {};
    int rc = tell(&alone, 1, &error);
    ck_assert_str_eq(error.message, message);
    for (size_t threads = 2; threads <= THREADS_MAX; threads++) {
        struct story together = {fails_from, .unfinishable = unfinishable};
        error = (krc_error){};
        ck_assert_int_eq(tell(&together, threads, &error), rc);
        ck_assert_str_eq(error.message, message);
        ck_assert_uint_eq(together.count, alone.count);
        ck_assert_mem_eq(together.said, alone.said, sizeof alone.said);
    }
}

START_TEST(reports_come_in_order)
{
    expect_story_of_one_thread(ITEMS, ITEMS, "");
}
END_TEST

START_TEST(the_first_failure_ends_the_work)
{
    expect_story_of_one_thread(50, ITEMS, "item 50");
    expect_story_of_one_thread(50, 20, "end of 20");
    expect_story_of_one_thread(0, ITEMS, "item 0");
}
END_TEST

static int outlast_the_others(void *arg, const struct krc_turn *turn, krc_error *)
{
    struct story *s = arg;
    while (turn->item == 0 && s->worked < ITEMS - 1)
        usleep(100);
    s->worked++;
    return turn->item > 0 || turn->thread == 0 ? KRC_OK : KRC_E_STATE;
}

START_TEST(a_slow_item_holds_up_no_silent_one)
{
    struct story s = {.unfinishable = ITEMS};
    const struct krc_work_in_turns all = {ITEMS, 2, outlast_the_others, finish, &s};
    ck_assert_int_eq(krc_work_in_turns(&all, NULL), KRC_OK);
    ck_assert_uint_eq(s.count, ITEMS);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {reports_come_in_order, the_first_failure_ends_the_work,
                                  a_slow_item_holds_up_no_silent_one};
    return run_tests("util: turns", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
