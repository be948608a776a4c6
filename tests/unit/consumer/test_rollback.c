/*
 * Tests how a consumer recovers from rollbacks and locks of the application's database.  Tests with
 * `_i` run twice: with a seek to KRC_STORED, and with krc_rollback.
 */
#include <krc-bindings.h>
#include <poll.h>

#include "tests/support/attached.h"
#include "tests/support/makelog.h"

enum { BY_SEEK, BY_CALL, WAYS };

static void append(int batches)
{
    serve_lock();
    while (batches-- > 0)
        put_plain(p0, 10);
    serve_unlock();
}

static void delete_before(int64_t offset)
{
    serve_lock();
    world_delete(p0, offset);
    serve_unlock();
}

static void start_at(int64_t start)
{
    open_attached();
    OK(krc_assign(handle, "t", 0, start, KRC_NO_END, &error));
}

/* Commits the batch at `first` in a transaction, which `ending` ends. */
static void take(int64_t first, const char *ending)
{
    krc_done(next_batch(0, first, first + 9));
    sql(db, "BEGIN IMMEDIATE");
    OK(krc_commit(handle, &error));
    sql(db, ending);
}

static void recover(int way)
{
    OK(way == BY_CALL ? krc_rollback(handle, &error)
                      : krc_seek(handle, "t", 0, KRC_STORED, &error));
}

static void poll_fails_with(int code)
{
    krc_batch *batch;
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), code);
}

/* ---- Where a partition returns to ------------------------------------------------------------ */

START_TEST(the_first_transaction_after_a_start_at_the_end)
{
    set("auto.offset.reset", "latest");
    append(10);
    start_at(KRC_STORED);
    wait_for(KRC_EVENT_CAUGHT_UP);
    append(3);
    take(100, "ROLLBACK");
    recover(_i);
    recover(_i);
    take(100, "COMMIT");
    ck_assert_int_eq(durable("SELECT from_offset FROM krc_histories"), 100);
    ck_assert_int_eq(durable("SELECT count(*) FROM krc_clusters"), 1);
}
END_TEST

START_TEST(a_loss_is_recorded_again_and_does_not_grow)
{
    set("auto.offset.reset", "latest");
    append(1);
    start_at(0);
    take(0, "COMMIT");
    delete_before(50);
    ck_assert_int_eq(wait_for(KRC_EVENT_RESET).to, 50);
    append(3);
    take(50, "ROLLBACK");
    recover(_i);
    take(50, "COMMIT");
    ck_assert_int_eq(durable("SELECT sum(lost_to - lost_from) FROM krc_resets"), 40);
    ck_assert_int_eq(durable("SELECT lost FROM krc_histories"), 40);
}
END_TEST

START_TEST(a_recreated_topic_keeps_its_start)
{
    append(1);
    start_at(KRC_STORED);
    take(0, "COMMIT");
    serve_lock();
    world_recreate(topic);
    serve_unlock();
    append(2);
    take(0, "ROLLBACK");
    delete_before(10);
    recover(_i);
    take(10, "COMMIT");
    ck_assert_int_eq(durable("SELECT lost FROM krc_histories WHERE history = 2"), 10);
}
END_TEST

/* The stored offset is 10 both before and after the seek. */
START_TEST(only_commits_since_the_seek_count)
{
    append(3);
    start_at(KRC_STORED);
    take(0, "COMMIT");
    OK(krc_seek(handle, "t", 0, 0, &error));
    take(0, "ROLLBACK");
    recover(BY_CALL);
    take(0, "COMMIT");
    take(10, "ROLLBACK");
    recover(BY_CALL);
    take(10, "COMMIT");
}
END_TEST

START_TEST(a_loss_before_a_seek_is_kept)
{
    delete_before(50);
    start_at(20);
    wait_for(KRC_EVENT_RESET);
    append(3);
    OK(krc_seek(handle, "t", 0, 60, &error));
    take(60, "ROLLBACK");
    recover(BY_CALL);
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(durable_offset(0), 60);
    ck_assert_int_eq(durable("SELECT sum(lost_to - lost_from) FROM krc_resets"), 30);
}
END_TEST

START_TEST(the_end_and_a_pause_stay)
{
    append(1);
    open_attached();
    OK(krc_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END, &error));
    take(0, "ROLLBACK");
    nothing_within(SOON_MS);
    append(1);
    OK(krc_pause(handle, "t", 0));
    recover(BY_CALL);
    recover(BY_CALL);
    nothing_within(50);
    ck_assert(!krc_ended(handle));
    OK(krc_resume(handle, "t", 0));
    take(0, "COMMIT");
    nothing_within(SOON_MS);
    ck_assert(krc_ended(handle));
}
END_TEST

START_TEST(earlier_batches_acknowledge_nothing)
{
    append(2);
    start_at(KRC_STORED);
    krc_batch *first = next_batch(0, 0, 9), *second = next_batch(0, 10, 19);
    recover(BY_CALL);
    take_batch(0, 0, 9);
    take_batch(0, 10, 19);
    krc_done(first);
    ck_assert_int_eq(krc_ack_batch(second, 20, &error), 1);
    krc_retry(second);
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(durable_offset(0), 0);
    ck_assert_int_eq(position(0).position, 20);
}
END_TEST

START_TEST(mistakes_name_their_cure)
{
    append(2);
    open_consumer();
    ck_assert_int_eq(krc_rollback(handle, &error), KRC_E_STATE);
    check_says(error.message, "krc_store_sqlite_attach");
    close_consumer();
    start_at(KRC_STORED);
    take(0, "");
    ck_assert_int_eq(krc_rollback(handle, &error), KRC_E_STATE);
    check_says(error.message, "run ROLLBACK first");
    sql(db, "ROLLBACK");
    krc_done(next_batch(0, 10, 19));
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_MISMATCH);
    check_says(error.message, "call krc_rollback");
    recover(BY_CALL);
    take(0, "COMMIT");
}
END_TEST

/* ---- Locks ----------------------------------------------------------------------------------- */

static void outlast_a_lock(int way)
{
    start_at(KRC_STORED);
    take(0, "COMMIT");
    take(10, "ROLLBACK");
    sql(other, "BEGIN EXCLUSIVE");
    recover(way);
    poll_fails_with(KRC_E_BUSY);
    ck_assert(!krc_ended(handle));
    poll_fails_with(KRC_E_BUSY);
    sql(other, "COMMIT");
    take(10, "COMMIT");
}

START_TEST(reading_goes_on_after_a_lock)
{
    append(2);
    outlast_a_lock(_i);
}
END_TEST

START_TEST(a_log_directory_is_read_after_a_lock)
{
    tempdir_mkdir("data");
    tempdir_mkdir("data/t-0");
    make_plain(0, 10);
    make_plain(10, 10);
    make_segment(0);
    set("bootstrap.servers", "");
    set("log.dirs", tempdir_path("data"));
    outlast_a_lock(_i);
}
END_TEST

START_TEST(a_missing_table_ends_the_partition_until_a_rollback)
{
    append(1);
    start_at(KRC_STORED);
    sql(other, "ALTER TABLE krc_offsets RENAME TO hidden");
    poll_fails_with(KRC_E_STORE);
    nothing_within(0);
    ck_assert(krc_ended(handle));
    sql(other, "ALTER TABLE hidden RENAME TO krc_offsets");
    recover(BY_CALL);
    take(0, "COMMIT");
}
END_TEST

/* ---- commit.to.group ------------------------------------------------------------------------- */

START_TEST(the_group_gets_no_offset_that_is_rolled_back)
{
    set("commit.to.group", "true");
    append(1);
    start_at(KRC_STORED);
    take(0, "");
    nothing_within(20);
    sql(db, "ROLLBACK");
    nothing_within(20);
    close_consumer();
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 0);
}
END_TEST

START_TEST(the_next_call_sends_the_offset)
{
    enum { ON_POLL, ON_COMMIT, ON_LEAVE, ON_CLOSE };
    set("commit.to.group", "true");
    append(1);
    open_attached();
    OK(krc_join_alone(handle, (const char *[]){"t"}, 1, &error));
    wait_for(KRC_EVENT_ASSIGNED);
    take(0, "COMMIT");
    ck_assert_int_eq(group_offset(0), -1);
    for (int i = 0; _i == ON_POLL && i < SOON_MS && group_offset(0) < 0; i++)
        nothing_within(1);
    if (_i == ON_COMMIT || _i == ON_LEAVE)
        OK((_i == ON_COMMIT ? krc_commit : krc_leave)(handle, &error));
    if (_i == ON_CLOSE)
        close_consumer();
    ck_assert_int_eq(group_offset(0), 10);
}
END_TEST

START_TEST(a_refused_commit_is_repeated_without_new_records)
{
    set("commit.to.group", "true");
    append(1);
    serve_lock();
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1);
    serve_unlock();
    start_at(KRC_STORED);
    take(0, "COMMIT");
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(group_offset(0), -1);
    close_consumer();
    ck_assert_int_eq(group_offset(0), 10);
}
END_TEST

START_TEST(a_frozen_coordinator_delays_no_transaction)
{
    struct krc_committed_query asked = {.topic = "t"};
    set("commit.to.group", "true");
    append(2);
    start_at(KRC_STORED);
    serve_hold(KRC_API_OFFSET_COMMIT);
    take(0, "COMMIT");
    take(10, "");
    OK(krc_list_committed(handle, &asked, 1, &error));
    sql(db, "COMMIT");
    for (struct krc_event event; krc_event_next(handle, &event) == 1;)
        ck_assert_int_ne(krc_event_kind(&event), KRC_KIND_COMMIT_FAILED);
    serve_hold(KRC_API_COUNT);
    OK(krc_unassign(handle, "t", 0));
    close_consumer();
    ck_assert_int_eq(group_offset(0), 20);
}
END_TEST

/* ---- In a host program ----------------------------------------------------------------------- */

START_TEST(back_pressure_lets_the_loop_sleep)
{
    int sleeps = 0;
    set("fetch.max.wait.ms", "500");
    append(3);
    start_at(KRC_STORED);
    take_batch(0, 0, 9);
    krc_wakeup(handle);
    for (int turn = 0; turn < 200 && sleeps < 2; turn++) {
        int timeout_ms;
        OK(krc_poll_events(handle));
        struct pollfd wait = {krc_descriptor(handle, &timeout_ms), POLLIN, 0};
        sleeps += poll(&wait, 1, timeout_ms) == 0 && timeout_ms > 0;
    }
    ck_assert_int_eq(sleeps, 2);
    take_batch(0, 10, 19);
}
END_TEST

/* To krc's SQLite, a connection of another copy is unknown memory, and nothing has initialised it. */
START_TEST(a_connection_of_another_sqlite_is_refused)
{
    static int64_t foreign[256];
    sqlite3_close(db);
    sqlite3_close(other);
    db = other = NULL;
    sqlite3_shutdown();
    open_consumer();
    ck_assert_int_eq(krc_store_sqlite_attach(handle, (sqlite3 *)foreign, &error),
                     KRC_E_UNSUPPORTED);
    check_says(error.message, "libkrc.a");
    ck_assert_int_eq(sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0), SQLITE_OK);
    ck_assert_int_eq(sqlite3_open(":memory:", &db), SQLITE_OK);
    OK(krc_store_sqlite_attach(handle, db, &error));
}
END_TEST

START_TEST(a_groups_offset_is_known_after_a_retry)
{
    append(2);
    open_consumer();
    OK(krc_assign(handle, "t", 0, KRC_STORED, KRC_NO_END, &error));
    take(0, "COMMIT");
    krc_retry(next_batch(0, 10, 19));
    take_batch(0, 10, 19);
    ck_assert_int_eq(position(0).committed, 10);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/rollback", begin_attached, end_attached);
    tcase_add_loop_test(tc, the_first_transaction_after_a_start_at_the_end, 0, WAYS);
    tcase_add_loop_test(tc, a_loss_is_recorded_again_and_does_not_grow, 0, WAYS);
    tcase_add_loop_test(tc, a_recreated_topic_keeps_its_start, 0, WAYS);
    tcase_add_test(tc, only_commits_since_the_seek_count);
    tcase_add_test(tc, a_loss_before_a_seek_is_kept);
    tcase_add_test(tc, the_end_and_a_pause_stay);
    tcase_add_test(tc, earlier_batches_acknowledge_nothing);
    tcase_add_test(tc, mistakes_name_their_cure);
    tcase_add_loop_test(tc, reading_goes_on_after_a_lock, 0, WAYS);
    tcase_add_loop_test(tc, a_log_directory_is_read_after_a_lock, 0, WAYS);
    tcase_add_test(tc, a_missing_table_ends_the_partition_until_a_rollback);
    tcase_add_test(tc, the_group_gets_no_offset_that_is_rolled_back);
    tcase_add_loop_test(tc, the_next_call_sends_the_offset, 0, 4);
    tcase_add_test(tc, a_refused_commit_is_repeated_without_new_records);
    tcase_add_test(tc, a_frozen_coordinator_delays_no_transaction);
    tcase_add_test(tc, back_pressure_lets_the_loop_sleep);
    tcase_add_test(tc, a_connection_of_another_sqlite_is_refused);
    tcase_add_test(tc, a_groups_offset_is_known_after_a_retry);
    return end_tests("consumer/rollback", tc);
}
