/* A run that ends, or has caught up, warns once of what it has left out. */
#include "base/clock.h"
#include "tests/unit/consumer/read/reading.h"

static int count_records(int timeout_ms)
{
    int rc, count = 0;
    while ((rc = read_within(timeout_ms)) == 1)
        count++;
    OK(rc);
    return count;
}

static int count_in_stderr(const char *text)
{
    int count = 0;
    for (const char *at = stderr_text(); (at = strstr(at, text)) != NULL; at++)
        count++;
    return count;
}

/* Five records are stable, and four offsets wait behind a transaction of this age. */
static void block_partition(int64_t age_ms)
{
    int64_t ms = krc_now_ms() - age_ms;
    const struct build_batch open = {
        .transactional = true, .producer_id = 7, .base_timestamp = ms, .max_timestamp = ms};
    LOCKED((put_plain(&p[0], 5), put(&p[0], open, 1), put_plain(&p[0], 3)));
}

START_TEST(a_member_names_a_topic_that_is_missing_or_denied)
{
    enum { CLASSIC = 1, DENIED = 2 };
    use_classic_protocol(_i & CLASSIC);
    LOCKED((put_plain(&p[0], 5), group.first_target = group_set("t-0 t-1")));
    if (_i & DENIED)
        LOCKED((world.denial = (struct world_denial){"other", WORLD_DESCRIBE}));
    open_consumer();
    OK(krc_join(handle, (const char *[]){"t", "other"}, 2, &error));
    ck_assert(count_records(KRC_CATCH_UP) == 5 && count_records(KRC_CATCH_UP) == 0);
    ck_assert_int_eq(count_in_stderr("other: the topic was not read"), 1);
    check_says(stderr_text(), _i & DENIED ? "grant Read" : "does not exist");
}
END_TEST

START_TEST(catching_up_warns_once_of_an_old_transaction)
{
    block_partition(17 * 60000);
    subscribe(KRC_EARLIEST, KRC_NO_END);
    ck_assert(count_records(KRC_CATCH_UP) == 5 && count_records(KRC_CATCH_UP) == 0);
    ck_assert_int_eq(count_in_stderr("t-0: reading has stopped at offset 5, because 4 offsets"), 1);
}
END_TEST

/* The parked fetch does not show that the high watermark has moved. */
START_TEST(a_later_catching_up_sees_a_transaction_that_begins_at_the_last_end)
{
    int64_t ms = krc_now_ms() - (_i ? 17 : 15) * 60000;
    const struct build_batch open = {
        .transactional = true, .producer_id = 7, .base_timestamp = ms, .max_timestamp = ms};
    set("fetch.max.wait.ms", "30000");
    LOCKED(put_plain(&p[0], 5));
    subscribe(KRC_EARLIEST, KRC_NO_END);
    ck_assert_int_eq(count_records(KRC_CATCH_UP), 5);
    idle();
    LOCKED((put(&p[0], open, 1), put_plain(&p[0], 3)));
    ck_assert_int_eq(count_records(KRC_CATCH_UP), 0);
    ck_assert(stderr_lines() == _i && count_in_stderr("offset 5, because 4 offsets") == _i);
}
END_TEST

START_TEST(a_young_transaction_is_no_cause_for_a_warning)
{
    block_partition(15 * 60000);
    subscribe(KRC_EARLIEST, _i ? KRC_PRESENT_END : KRC_NO_END);
    ck_assert_int_eq(count_records(KRC_CATCH_UP), 5);
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

/* Without the check of the transaction, this loop has ended before its timeout. */
START_TEST(a_timeout_waits_for_the_verdict_and_the_last_commit)
{
    block_partition(17 * 60000);
    subscribe(KRC_STORED, KRC_PRESENT_END);
    expect_all(0, 0, 5);
    while (handle->ending.began_ms == 0)
        OK(read_within(0));
    ck_assert(read_within(10) == 0 && krc_ended(handle) && committed(0) == 5);
    check_says(stderr_text(), "17 minutes old");
}
END_TEST

START_TEST(a_program_that_reads_no_events_is_told_at_its_close)
{
    LOCKED(put_plain(&p[0], 5));
    subscribe(KRC_EARLIEST, KRC_PRESENT_END);
    OK(krc_subscribe(handle, "other", KRC_EARLIEST, KRC_PRESENT_END, &error));
    for (krc_batch *batch; !krc_ended(handle); krc_release(batch))
        ck_assert_int_ge(krc_poll(handle, SOON_MS, &batch), 0);
    close_consumer();
    ck_assert_int_eq(count_in_stderr("other: the topic was not read"), 1);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/left out", set_up, tear_down);
    tcase_add_loop_test(tc, a_member_names_a_topic_that_is_missing_or_denied, 0, 4);
    tcase_add_test(tc, catching_up_warns_once_of_an_old_transaction);
    tcase_add_loop_test(tc, a_later_catching_up_sees_a_transaction_that_begins_at_the_last_end, 0,
                        2);
    tcase_add_loop_test(tc, a_young_transaction_is_no_cause_for_a_warning, 0, 2);
    tcase_add_test(tc, a_timeout_waits_for_the_verdict_and_the_last_commit);
    tcase_add_test(tc, a_program_that_reads_no_events_is_told_at_its_close);
    return end_tests("consumer/read/left out", tc);
}
