/*
 * krc_set_commit_offset: what krc_commit commits after it.
 */
#include <krc-bindings.h>

#include "tests/support/online.h"

static void setup(void)
{
    begin();
    set("group.id", "g");
}

static void start(int64_t offset)
{
    open_consumer();
    consume_assign(handle, "t", 0, offset, KRC_NO_END);
}

static int set_offset(int64_t offset)
{
    return krc_set_commit_offset(handle, "t", 0, offset, &error);
}

static int64_t commit(void)
{
    ck_assert_msg(krc_commit(handle, &error) == KRC_OK, "%s", error.message);
    serve_lock();
    int64_t offset = p0->committed;
    serve_unlock();
    return offset;
}

START_TEST(before_the_first_poll)
{
    put_plain(p0, 10);
    start(7);
    ck_assert_int_eq(commit(), -1);
    ck_assert_int_eq(set_offset(-1), KRC_E_INVALID);
    ck_assert_int_eq(set_offset(6), KRC_OK);
    ck_assert_int_eq(commit(), 6);
    take_batch(0, 6, 9);
    ck_assert_int_eq(krc_set_commit_offset(handle, "t", 1, 0, &error), KRC_E_NOT_FOUND);
    consume_assign(handle, "t", 9, 0, KRC_NO_END);
    ck_assert_int_eq(krc_set_commit_offset(handle, "t", 9, 0, &error), KRC_E_NOT_FOUND);
    check_says(error.message, "the cluster has no partition t-9");
}
END_TEST

START_TEST(a_store_continues_there)
{
    put_plain(p0, 10);
    change_store(tempdir_path("krc.db"));
    for (int64_t offset = 3; offset <= 7; offset += 4) { /* the second is inside a released batch */
        start(KRC_STORED);
        if (offset == 7)
            take_batch(0, 3, 9);
        ck_assert_int_eq(set_offset(offset), KRC_OK);
        ck_assert_int_eq(commit(), -1);
        krc_close(handle);
    }
    start(KRC_STORED);
    take_batch(0, 7, 9);
}
END_TEST

START_TEST(inside_released_batches)
{
    world_lead(p0, 1);
    for (int i = 0; i < 100; i++)
        put_plain(p0, 5);
    start(0);
    for (int64_t i = 0; i < 100; i++)
        take_batch(0, 5 * i, 5 * i + 4);
    for (int64_t offset = 3; offset < 500; offset += 124) {
        ck_assert_int_eq(set_offset(offset), KRC_OK);
        ck_assert_int_eq(commit(), offset);
        ck_assert_int_eq(position(0).account.delivered, offset);
        ck_assert_int_eq(position(0).leader_epoch, 1);
        ck_assert_int_eq(position(0).position, 500);
    }
}
END_TEST

START_TEST(records_that_cannot_be_counted_any_more)
{
    for (int i = 0; i < 60; i++) {
        put_txn(p0, 7, 4);
        put_commit(p0, 7);
    }
    start(0);
    for (int64_t i = 0; i < 60; i++)
        take_batch(0, 5 * i, 5 * i + 3);
    ck_assert_int_eq(set_offset(7),
                     KRC_OK); /* its batch was merged with others, and their markers */
    ck_assert_int_eq(commit(), 7);
    ck_assert_int_eq(set_offset(297), KRC_OK);
    ck_assert_int_eq(commit(), 297);
    ck_assert_int_eq(position(0).account.control, 59);
}
END_TEST

START_TEST(other_offsets_need_a_seek)
{
    put_txn(p0, 7, 4);
    put_commit(p0, 7);
    put_plain(p0, 5);
    start(0);
    take_batch(0, 0, 3);
    ck_assert_int_eq(set_offset(4), KRC_OK);
    take_batch(0, 5, 9);
    ck_assert_int_eq(set_offset(4), KRC_OK); /* the same again, although the marker has followed */
    ck_assert_int_eq(commit(), 5);
    ck_assert_int_eq(set_offset(11), KRC_E_INVALID);
    ck_assert_int_eq(set_offset(2), KRC_E_INVALID);
    check_says(error.message, "seek to it first");
    ck_assert_int_eq(krc_seek(handle, "t", 0, 2, &error), KRC_OK);
    ck_assert_int_eq(set_offset(2), KRC_OK);
    ck_assert_int_eq(commit(), 2);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {before_the_first_poll, a_store_continues_there,
                                  inside_released_batches, records_that_cannot_be_counted_any_more,
                                  other_offsets_need_a_seek};
    return run_tests("consumer: given offsets", tests, sizeof tests / sizeof *tests, setup, end);
}
