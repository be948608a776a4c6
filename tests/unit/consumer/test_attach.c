/*
 * Offsets in the application's own database are committed together with its results, or not at all.
 */
#include <check.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/support/columns.h"
#include "tests/support/consume.h"
#include "tests/support/makelog.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static sqlite3 *db;
static krc_error error;

static void sql(const char *text)
{
    ck_assert_msg(sqlite3_exec(db, text, NULL, NULL, NULL) == SQLITE_OK, "%s: %s", text,
                  sqlite3_errmsg(db));
}

/* Ten batches of ten records, and the application's table. */
static void setup(void)
{
    make_setup();
    for (int i = 0; i < 10; i++)
        make_plain(10 * i, 10);
    make_segment(0);
    ck_assert_int_eq(sqlite3_open(tempdir_path("app.db"), &db), SQLITE_OK);
    sql("CREATE TABLE results (kafka_offset INT, value BLOB)");
}

static void teardown(void)
{
    ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
    make_teardown();
}

/* The rows as another connection sees them; columns are separated by blanks. */
static void check_stored(const char *query, const char *expected)
{
    char text[4096] = "";
    sqlite3 *another;
    ck_assert_int_eq(sqlite3_open(tempdir_path("app.db"), &another), SQLITE_OK);
    ck_assert_msg(sqlite3_exec(another, query, each_column, text, NULL) == SQLITE_OK, "%s",
                  sqlite3_errmsg(another));
    ck_assert_str_eq(text, expected);
    sqlite3_close(another);
}

/* The number of results, of distinct offsets, and the committed offset. */
#define STATE                                        \
    "SELECT count(*), count(DISTINCT kafka_offset)," \
    " (SELECT offset FROM krc_offsets WHERE group_id = 'default') FROM results"

static int attach(krc *handle)
{
    return krc_store_sqlite_attach(handle, db, &error);
}

static krc *open_attached(const char *group)
{
    krc *handle = consume_open(tempdir_path("data"), "group.id", group, NULL);
    ck_assert_msg(attach(handle) == KRC_OK, "%s", error.message);
    return handle;
}

static krc *open_at_stored(void)
{
    krc *handle = open_attached("");
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    return handle;
}

static void keep_record(const struct krc_record *record)
{
    sqlite3_stmt *insert;
    ck_assert_int_eq(sqlite3_prepare_v2(db, "INSERT INTO results VALUES (?,?)", -1, &insert, NULL),
                     SQLITE_OK);
    sqlite3_bind_int64(insert, 1, record->offset);
    sqlite3_bind_blob(insert, 2, record->value.data, (int)record->value.len, SQLITE_STATIC);
    ck_assert_int_eq(sqlite3_step(insert), SQLITE_DONE);
    sqlite3_finalize(insert);
}

/* Writes one batch and its offset, without BEGIN and COMMIT; false: there are no more. */
static bool take_batch(krc *handle)
{
    krc_batch *batch;
    struct krc_batch_info info;
    struct krc_record record;
    int rc = krc_poll(handle, 0, &batch);
    ck_assert_msg(rc >= 0, "%s", krc_last_error(handle)->message);
    if (rc == 0)
        return false;
    while (krc_next(batch, &record) == 1)
        keep_record(&record);
    krc_batch_info(batch, &info);
    ck_assert_int_eq(krc_ack(handle, info.topic, info.partition, info.next_offset, &error), 0);
    krc_release(batch);
    ck_assert_msg(krc_commit(handle, &error) == KRC_OK, "%s", error.message);
    return true;
}

static void take_and(krc *handle, const char *end)
{
    sql("BEGIN IMMEDIATE");
    ck_assert(take_batch(handle));
    sql(end);
}

static void take_all(krc *handle)
{
    bool took;
    do {
        sql("BEGIN IMMEDIATE");
        took = take_batch(handle);
        sql("COMMIT");
    } while (took);
}

/* ---- Transactions -------------------------------------------------------------------------- */

START_TEST(results_and_offsets_together)
{
    krc *handle = open_at_stored();
    sql("BEGIN IMMEDIATE");
    ck_assert(take_batch(handle));
    check_stored(STATE, "0 0 -");
    sql("COMMIT");
    check_stored(STATE, "10 10 10");
    take_and(handle, "COMMIT");
    check_stored(STATE, "20 20 20");
    krc_close(handle);
    handle = open_at_stored(); /* continues at the committed offset */
    take_all(handle);
    krc_close(handle);
    check_stored(STATE, "100 100 100");
    check_stored("SELECT from_offset, to_offset, delivered FROM krc_histories", "0 100 100");
}
END_TEST

START_TEST(a_transaction_that_is_rolled_back)
{
    krc *handle = open_at_stored();
    take_and(handle, "COMMIT");
    take_and(handle, "ROLLBACK");
    check_stored(STATE, "10 10 10");
    krc_close(handle); /* it is ahead of the stored offset: open another one */
    handle = open_at_stored();
    take_all(handle);
    krc_close(handle);
    check_stored(STATE, "100 100 100");
    check_stored("SELECT from_offset, to_offset, delivered FROM krc_histories", "0 100 100");
}
END_TEST

/* Processes that handle three batches each, and are killed in the fourth transaction, before or
 * after krc_commit. */
START_TEST(killed_again_and_again)
{
    for (int run = 0; run < 3; run++) {
        pid_t child = fork();
        if (child == 0) {
            ck_assert_int_eq(sqlite3_open(tempdir_path("app.db"), &db), SQLITE_OK);
            krc *handle = open_at_stored();
            for (int i = 0; i < 3; i++)
                take_and(handle, "COMMIT");
            sql("BEGIN IMMEDIATE");
            if (run == 1)
                sql("INSERT INTO results VALUES (-1, NULL)");
            else
                (void)take_batch(handle);
            _exit(0);
        }
        int status;
        ck_assert_int_eq(waitpid(child, &status, 0), child);
        ck_assert_int_eq(status, 0);
    }
    check_stored(STATE, "90 90 90");
    krc *handle = open_at_stored();
    take_all(handle);
    krc_close(handle);
    check_stored(STATE, "100 100 100");
    check_stored("SELECT min(kafka_offset), max(kafka_offset), typeof(max(value)) FROM results",
                 "0 99 blob");
}
END_TEST

START_TEST(without_a_transaction)
{
    krc *handle = open_at_stored();
    ck_assert(take_batch(handle));
    ck_assert_int_eq(sqlite3_get_autocommit(db), 1);
    krc_close(handle);
    check_stored(STATE, "10 10 10");
}
END_TEST

/* After a failed commit, the application's transaction is unchanged, and krc_commit can be
 * retried. */
START_TEST(a_commit_that_fails)
{
    krc_batch *batch;
    krc *handle = open_at_stored();
    sql("CREATE TEMP TRIGGER no BEFORE INSERT ON krc_histories"
        " BEGIN SELECT raise(ABORT, 'not now'); END");
    sql("BEGIN IMMEDIATE; INSERT INTO results VALUES (7, NULL)");
    ck_assert_int_eq(krc_poll(handle, 0, &batch), 1);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 10, &error), KRC_OK);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_STORE);
    check_says(error.message, "not now");
    ck_assert_int_eq(sqlite3_get_autocommit(db), 0);
    ck_assert_int_eq(consume_position(handle, "t", 0).committed, -1);
    sql("DROP TRIGGER no; INSERT INTO results VALUES (8, NULL)");
    ck_assert_int_eq(krc_commit(handle, &error), KRC_OK);
    sql("COMMIT");
    ck_assert_int_eq(consume_position(handle, "t", 0).committed, 10);
    krc_close(handle);
    check_stored(STATE, "2 2 10");
}
END_TEST

/* ---- Rollbacks by SQLite -------------------------------------------------------------------- */

static void conflict(const char *resolution)
{
    char text[100];
    snprintf(text, sizeof text, "INSERT OR %s INTO krc_schema VALUES (NULL)", resolution);
    ck_assert_int_eq(sqlite3_exec(db, text, NULL, NULL, NULL), SQLITE_CONSTRAINT);
}

static void lose_transaction(void)
{
    conflict("ROLLBACK");
    ck_assert(sqlite3_get_autocommit(db));
}

static void keep_next(krc *handle, int count)
{
    for (struct krc_message m; count-- > 0; keep_record(&m.record))
        ck_assert_int_eq(krc_read(handle, 0, &m, &error), 1);
}

static void keep_batch(krc_batch *batch)
{
    for (struct krc_record record; krc_next(batch, &record) == 1;)
        keep_record(&record);
}

static void commit(krc *handle)
{
    ck_assert_msg(krc_commit(handle, &error) == KRC_OK, "%s", error.message);
}

static void check_refused(krc *handle)
{
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_STATE);
    check_says(error.message, "call krc_rollback");
}

/* The program commits at once, reads on into another batch, or begins a new transaction. */
START_TEST(a_conflict_undoes_results)
{
    krc *handle = open_at_stored();
    for (int way = 0; way < 3; way++) {
        sql("BEGIN IMMEDIATE");
        keep_next(handle, 2);
        lose_transaction();
        if (way > 0)
            sql("BEGIN IMMEDIATE");
        keep_next(handle, way == 2 ? 15 : 0);
        check_refused(handle);
        check_refused(handle);
        if (way > 0)
            sql("ROLLBACK");
        ck_assert_int_eq(krc_rollback(handle, &error), KRC_OK);
        sql("BEGIN IMMEDIATE");
        keep_next(handle, 4);
        commit(handle);
        sql("COMMIT");
    }
    krc_close(handle);
    check_stored(STATE, "12 12 12");
}
END_TEST

/* At the next poll, the first batch is unread (as with krc_batch_spans), read, or finished. */
START_TEST(a_full_disk_undoes_results)
{
    krc *handle = open_at_stored();
    sql("PRAGMA max_page_count = 100");
    for (int way = 0; way < 3; way++) {
        krc_batch *first, *second;
        ck_assert_int_eq(krc_poll(handle, 0, &first), 1);
        sql("BEGIN IMMEDIATE");
        if (way > 0)
            keep_batch(first);
        ck_assert_int_eq(sqlite3_exec(db, "INSERT INTO results VALUES (0, zeroblob(1e7))", 0, 0, 0),
                         SQLITE_FULL);
        ck_assert(sqlite3_get_autocommit(db));
        if (way == 2)
            krc_done(first);
        ck_assert_int_eq(krc_poll(handle, 0, &second), 1);
        if (way < 2)
            krc_done(first);
        krc_done(second);
        if (way > 0)
            sql("BEGIN IMMEDIATE");
        check_refused(handle);
        if (way > 0)
            sql("ROLLBACK");
        ck_assert_int_eq(krc_rollback(handle, &error), KRC_OK);
    }
    take_all(handle);
    krc_close(handle);
    check_stored(STATE, "100 100 100");
}
END_TEST

START_TEST(rollbacks_that_undo_no_results)
{
    krc *handle = open_at_stored();
    keep_next(handle, 3);
    conflict("ABORT"); /* outside of a transaction */
    sql("BEGIN IMMEDIATE; ROLLBACK");
    commit(handle);
    sql("BEGIN IMMEDIATE"); /* all records so far are committed */
    lose_transaction();
    sql("BEGIN IMMEDIATE");
    keep_next(handle, 3);
    conflict("ABORT");
    commit(handle);
    sql("COMMIT");
    keep_next(handle, 3);
    sql("CREATE TEMP TRIGGER no BEFORE INSERT ON krc_histories"
        " BEGIN SELECT raise(ROLLBACK, 'not now'); END");
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_STORE); /* in krc's own transaction */
    sql("DROP TRIGGER no");
    commit(handle);
    krc_close(handle);
    check_stored(STATE, "9 9 9");
}
END_TEST

/* examples/daemon.c tests the disk while batches wait in its queue. */
START_TEST(a_rollback_before_a_queued_batch_is_saved)
{
    krc_batch *batch;
    krc *handle = open_at_stored();
    take_and(handle, "COMMIT");
    ck_assert_int_eq(krc_poll(handle, 0, &batch), 1);
    sql("BEGIN IMMEDIATE");
    lose_transaction();
    ck_assert_int_eq(krc_poll_events(handle), 0);
    sql("BEGIN IMMEDIATE");
    keep_batch(batch);
    krc_done(batch);
    commit(handle);
    sql("COMMIT");
    krc_close(handle);
    check_stored(STATE, "20 20 20");
}
END_TEST

static void count_rollback(void *count)
{
    ++*(int *)count;
}

START_TEST(handles_share_the_rollback_hook)
{
    int count = 0;
    sqlite3_rollback_hook(db, count_rollback, &count);
    krc *refused = consume_open(tempdir_path("data"), NULL);
    ck_assert_int_eq(attach(refused), KRC_E_STATE);
    check_says(error.message, "has a rollback hook");
    krc_close(refused);
    krc *handles[] = {open_attached("a"), open_attached("b"), open_attached("c")};
    krc_close(handles[0]);
    sql("BEGIN IMMEDIATE");
    for (int i = 1; i < 3; i++) {
        consume_assign(handles[i], "t", 0, KRC_STORED, KRC_NO_END);
        keep_next(handles[i], 1);
    }
    lose_transaction();
    for (int i = 1; i < 3; i++) {
        check_refused(handles[i]);
        krc_close(handles[i]);
    }
    ck_assert_ptr_null(sqlite3_rollback_hook(db, NULL, NULL));
}
END_TEST

/* ---- Several handles, resets, wrong states ------------------------------------------------- */

START_TEST(two_handles_in_one_transaction)
{
    krc *one = open_at_stored(), *two = open_attached("other");
    consume_assign(two, "t", 0, 50, KRC_NO_END);
    sql("BEGIN IMMEDIATE");
    ck_assert(take_batch(one) && take_batch(two) && take_batch(one));
    sql("COMMIT");
    sql("BEGIN IMMEDIATE");
    ck_assert(take_batch(two));
    sql("ROLLBACK");
    krc_close(one);
    krc_close(two);
    check_stored("SELECT group_id, offset FROM krc_offsets", "default 20 other 60");
    check_stored("SELECT count(*) FROM results", "30");
}
END_TEST

/* The log start is above the stored offset: the lost range is stored together with the new
 * offset. */
START_TEST(a_reset_is_stored_with_its_offset)
{
    krc *handle = open_at_stored();
    take_and(handle, "COMMIT");
    krc_close(handle);
    ck_assert_int_eq(unlink(tempdir_path("data/t-0/%020d.log", 0)), 0);
    make_plain(30, 10);
    make_segment(30);
    handle = open_at_stored();
    take_and(handle, "ROLLBACK");
    krc_close(handle);
    check_stored("SELECT count(*) FROM krc_resets", "0");
    handle = open_at_stored();
    take_and(handle, "COMMIT");
    krc_close(handle);
    check_stored("SELECT from_offset, to_offset, lost_from, lost_to FROM krc_resets",
                 "10 30 10 30");
    check_stored("SELECT offset, lost FROM krc_offsets JOIN krc_histories USING (topic)", "40 20");
}
END_TEST

START_TEST(a_program_gains_a_group_id)
{
    krc *handle = open_at_stored();
    take_and(handle, "COMMIT");
    krc_close(handle);
    handle = open_attached("it's new");
    ck_assert_int_eq(krc_assign(handle, "t", 0, KRC_STORED, KRC_NO_END, &error), KRC_E_MISMATCH);
    check_says(error.message, "app.db -g 'it'\\''s new'");
    sql("UPDATE krc_offsets SET group_id = 'named'; UPDATE krc_histories SET group_id = 'named'");
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    take_and(handle, "COMMIT");
    krc_close(handle);
    check_stored("SELECT group_id, offset FROM krc_offsets", "it's new 10 named 10");
}
END_TEST

START_TEST(wrong_states)
{
    krc *handle = open_attached("");
    ck_assert_int_eq(attach(handle), KRC_E_STATE);
    check_says(error.message, "has an offset store already");
    krc_close(handle);
    handle = consume_open(tempdir_path("data"), "offset.store.file", tempdir_path("krc.db"), NULL);
    ck_assert_int_eq(attach(handle), KRC_E_STATE);
    check_says(error.message, "has an offset store already");
    krc_close(handle);
    handle = consume_open(tempdir_path("data"), NULL);
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    ck_assert_int_eq(attach(handle), KRC_E_STATE);
    check_says(error.message, "after partitions were assigned: attach it first");
    krc_close(handle);
    handle = consume_open(tempdir_path("data"), NULL);
    sql("BEGIN");
    ck_assert_int_eq(attach(handle), KRC_E_STATE);
    check_says(error.message, "inside a transaction");
    sql("ROLLBACK; UPDATE krc_schema SET version = 3");
    ck_assert_int_eq(attach(handle), KRC_E_STORE);
    sql("UPDATE krc_schema SET version = 2");
    ck_assert_int_eq(attach(handle), KRC_OK); /* the failed calls have changed nothing */
    krc_close(handle);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        results_and_offsets_together,
        a_transaction_that_is_rolled_back,
        killed_again_and_again,
        without_a_transaction,
        a_commit_that_fails,
        a_conflict_undoes_results,
        a_full_disk_undoes_results,
        rollbacks_that_undo_no_results,
        a_rollback_before_a_queued_batch_is_saved,
        handles_share_the_rollback_hook,
        two_handles_in_one_transaction,
        a_reset_is_stored_with_its_offset,
        a_program_gains_a_group_id,
        wrong_states,
    };
    return run_tests("consumer/attach", tests, sizeof tests / sizeof *tests, setup, teardown);
}
