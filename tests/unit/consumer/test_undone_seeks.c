/* Tests which seeks a rollback undoes, and what it costs the partitions that it does not concern. */
#include "tests/support/attached.h"

/* Offsets 0 to 9 of t-0 are durable, and a transaction is open. */
static void begin_at_ten(void)
{
    begin_attached();
    serve_lock();
    for (int i = 0; i < 7; i++)
        put_plain(p0, 10);
    serve_unlock();
    open_attached();
    OK(krc_assign(handle, "t", 0, KRC_STORED, KRC_NO_END, &error));
    krc_done(next_batch(0, 0, 9));
    OK(krc_commit(handle, &error));
    sql(db, "BEGIN");
}

static void finish(int64_t from, int64_t to)
{
    for (; from < to; from += 10)
        krc_done(next_batch(0, from, from + 9));
}

static void seek(int64_t offset)
{
    OK(krc_seek(handle, "t", 0, offset, &error));
}

static void roll_back(void)
{
    sql(db, "ROLLBACK");
    OK(krc_rollback(handle, &error));
    sql(db, "BEGIN");
}

/* A warning must name the offsets from `passed` up to `offset`, unless there are none.  Returns how many
 * warnings report an undone seek. */
static int check_returns_to(int64_t offset, int64_t passed)
{
    int undone = 0;
    struct krc_event warning = {.from = offset, .to = offset};
    roll_back();
    take_batch(0, offset, offset / 10 * 10 + 9);
    for (struct krc_event event; krc_event_next(handle, &event) == 1;) {
        warning = krc_event_kind(&event) == KRC_KIND_PASSED_OVER ? event : warning;
        undone += krc_event_kind(&event) == KRC_KIND_OTHER_START;
    }
    ck_assert_int_eq(warning.from, passed);
    ck_assert_int_eq(warning.to, offset);
    return undone;
}

START_TEST(a_seek_past_unsaved_work_is_undone)
{
    static const int64_t targets[] = {11, 50, 51, KRC_LATEST};
    finish(10, 50);
    seek(targets[_i / 2]);
    if (_i % 2 == 1)
        OK(krc_commit(handle, &error));
    ck_assert_int_eq(check_returns_to(10, 10), 1);
}
END_TEST

START_TEST(later_seeks_are_undone_and_earlier_ones_stay)
{
    seek(30);
    finish(30, 40);
    seek(50);
    seek(0);
    check_returns_to(30, 30);
}
END_TEST

START_TEST(a_seek_back_stays)
{
    finish(10, 30);
    seek(0);
    check_returns_to(0, 0);
}
END_TEST

START_TEST(a_seek_past_durable_work_stays)
{
    finish(10, 30);
    OK(krc_commit(handle, &error));
    sql(db, "COMMIT; BEGIN");
    seek(50);
    finish(50, 60);
    ck_assert_int_eq(check_returns_to(50, 50), 0);
}
END_TEST

START_TEST(a_seek_past_unfinished_records_stays_with_a_warning)
{
    take_batch(0, 10, 19);
    finish(20, 30);
    seek(15);
    check_returns_to(15, 10);
}
END_TEST

START_TEST(work_may_be_finished_after_the_seek)
{
    enum { DONE, ACKNOWLEDGED, NAMED };
    krc_batch *batch = next_batch(0, 10, 19);
    if (_i != DONE)
        krc_release(batch);
    seek(20);
    if (_i == DONE)
        krc_done(batch);
    else if (_i == ACKNOWLEDGED)
        OK(krc_ack(handle, "t", 0, 20, &error));
    else
        OK(krc_commit_exactly(handle, &(struct krc_exact_offset){.topic = "t", .offset = 20}, 1,
                              &error));
    check_returns_to(10, 10);
}
END_TEST

START_TEST(a_seek_to_the_stored_offset_hides_no_work)
{
    finish(10, 20);
    seek(21);
    OK(krc_commit(handle, &error));
    seek(KRC_STORED);
    seek(30);
    check_returns_to(10, 10);
}
END_TEST

START_TEST(a_seek_after_the_rollback_stays)
{
    finish(10, 30);
    roll_back();
    for (int i = 0; i < 100; i++)
        seek(40 + i % 2);
    check_returns_to(41, 41);
}
END_TEST

/* Each batch of t-0 fails.  t-1 fetches its records once, and needs no further response. */
START_TEST(other_partitions_keep_what_they_have_fetched)
{
    serve_lock();
    for (int i = 0; i < 5; i++)
        put_plain(p1, 10);
    serve_unlock();
    take_batch(0, 10, 19);
    OK(krc_pause(handle, "t", 0));
    OK(krc_assign(handle, "t", 1, KRC_STORED, KRC_NO_END, &error));
    for (int64_t at = 0; at < 50; at += 10) {
        krc_done(next_batch(1, at, at + 9));
        serve_hold(KRC_API_FETCH);
        OK(krc_commit(handle, &error));
        sql(db, "COMMIT; BEGIN");
        roll_back();
        roll_back();
    }
    ck_assert_int_eq(durable("SELECT delivered FROM krc_histories WHERE partition = 1"), 50);
}
END_TEST

START_TEST(a_bad_record_starves_no_other_partition)
{
    serve_lock();
    for (int i = 0; i < 20; i++)
        put_plain(p1, 10);
    serve_unlock();
    OK(krc_assign(handle, "t", 1, KRC_STORED, KRC_NO_END, &error));
    for (int rollbacks = 0; durable_offset(1) < 200;) {
        krc_batch *batch;
        struct krc_batch_info info;
        ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), 1);
        krc_batch_info(batch, &info);
        krc_done(batch);
        OK(krc_commit(handle, &error));
        if (info.partition == 0)
            roll_back();
        sql(db, "COMMIT; BEGIN");
        ck_assert_int_lt(rollbacks += info.partition == 0, 40);
    }
    ck_assert_int_eq(durable_offset(0), 10);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/undone_seeks", begin_at_ten, end_attached);
    tcase_add_loop_test(tc, a_seek_past_unsaved_work_is_undone, 0, 8);
    tcase_add_test(tc, later_seeks_are_undone_and_earlier_ones_stay);
    tcase_add_test(tc, a_seek_back_stays);
    tcase_add_test(tc, a_seek_past_durable_work_stays);
    tcase_add_test(tc, a_seek_past_unfinished_records_stays_with_a_warning);
    tcase_add_loop_test(tc, work_may_be_finished_after_the_seek, 0, 3);
    tcase_add_test(tc, a_seek_to_the_stored_offset_hides_no_work);
    tcase_add_test(tc, a_seek_after_the_rollback_stays);
    tcase_add_test(tc, other_partitions_keep_what_they_have_fetched);
    tcase_add_test(tc, a_bad_record_starves_no_other_partition);
    return end_tests("consumer/undone_seeks", tc);
}
