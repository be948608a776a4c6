/* Tests the order of commits to an offset store, their copy to the group, and their effect on the
 * application's connection. */
#include <krc-bindings.h>
#include <string.h>
#include <uv.h>

#include "tests/support/attached.h"

static void begin_with_records(void)
{
    begin_attached();
    set("commit.to.group", "true");
    serve_lock();
    for (int i = 0; i < 4; i++)
        put_plain(p0, 10);
    serve_unlock();
}

static void assign(void)
{
    OK(krc_assign(handle, "t", 0, KRC_STORED, KRC_NO_END, &error));
}

static void commit_batch(int64_t first)
{
    krc_done(next_batch(0, first, first + 9));
    OK(krc_commit(handle, &error));
}

static int count_notes(enum krc_kind kind)
{
    int count = 0;
    for (struct krc_event event; krc_event_next(handle, &event) == 1;)
        count += krc_event_kind(&event) == kind;
    return count;
}

/* ---- A file ---------------------------------------------------------------------------------- */

START_TEST(a_queued_commit_reaches_the_store_and_the_group)
{
    enum { CLOSE, LOOK_UP, UNASSIGN };
    struct krc_committed_query query = {.topic = "t"};
    change_store(tempdir_path("store.db"));
    open_consumer();
    assign();
    take_batch(0, 0, 9);
    take_batch(0, 10, 19);
    for (int64_t offset = 10; offset <= 20; offset += 10) {
        OK(krc_ack(handle, "t", 0, offset, &error));
        OK(krc_commit_async(handle, NULL, NULL, &error));
    }
    if (_i == LOOK_UP) {
        OK(krc_list_committed(handle, &query, 1, &error));
        ck_assert_int_eq(query.offset, 20);
    } else if (_i == UNASSIGN) {
        OK(krc_unassign(handle, "t", 0));
    }
    close_consumer();
    ck_assert_int_eq(group_offset(0), 20);
}
END_TEST

static void commit_and_close(void *arg, krc *consumer, krc_batch *batch)
{
    (void)arg;
    krc_done(batch);
    OK(krc_commit_async(consumer, NULL, NULL, &error));
    close_consumer();
}

START_TEST(an_event_loop_sends_the_last_copy)
{
    uv_loop_t loop;
    change_store(tempdir_path("store.db"));
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    OK(krc_open_embedded(&handle, config, &loop, &(struct krc_callbacks){.batch = commit_and_close},
                         &error));
    assign();
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    ck_assert_int_eq(group_offset(0), 10);
}
END_TEST

/* ---- The application's database -------------------------------------------------------------- */

START_TEST(staged_offsets_rule_out_a_database)
{
    open_consumer();
    OK(krc_begin_staging(handle, 10, KRC_STAGE_EXACTLY, &error));
    ck_assert_int_eq(krc_store_sqlite_attach(handle, db, &error), KRC_E_STATE);
    check_says(error.message, "krc_begin_staging");
}
END_TEST

START_TEST(the_group_follows_inside_transactions)
{
    const char *begins = _i % 2 == 0 ? "BEGIN" : "BEGIN IMMEDIATE";
    sql(db, _i < 2 ? "" : "PRAGMA journal_mode = WAL");
    open_attached();
    assign();
    sql(db, begins);
    commit_batch(0);
    sql(db, "COMMIT");
    sql(db, begins);
    commit_batch(10);
    sql(db, "SAVEPOINT s; CREATE TABLE undone (x); ROLLBACK TO s");
    commit_batch(20);
    commit_batch(30);
    for (int i = 0; i < SOON_MS && group_offset(0) < 0; i++)
        nothing_within(1);
    ck_assert_int_eq(group_offset(0), 10);
    sql(db, "ROLLBACK");
    sql(other, "CREATE TABLE changes_the_version (x)");
    sql(db, "BEGIN IMMEDIATE");
    nothing_within(20);
    sql(db, "COMMIT");
    close_consumer();
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 1);
}
END_TEST

START_TEST(polls_that_cannot_read_back_warn_once)
{
    int notes = 0;
    open_attached();
    assign();
    sql(db, "BEGIN");
    for (int first = 0; first < 40; first += 10)
        commit_batch(first);
    sql(db, "COMMIT; BEGIN");
    for (; notes == 0; notes = count_notes(KRC_KIND_COMMIT_HELD))
        nothing_within(100);
    nothing_within(20);
    ck_assert_int_eq(notes + count_notes(KRC_KIND_COMMIT_HELD), 1);
    ck_assert_int_eq(group_offset(0), -1);
    OK(krc_commit(handle, &error)); /* as the warning advises */
    for (int i = 0; i < SOON_MS && group_offset(0) < 0; i++)
        nothing_within(1);
    ck_assert_int_eq(group_offset(0), 40);
    sql(db, "COMMIT");
}
END_TEST

static int count_statement(unsigned type, void *count, void *statement, void *text)
{
    (void)type, (void)statement;
    *(int *)count += strstr(text, "SELECT") != NULL && strstr(text, "krc_offsets") != NULL;
    return 0;
}

/* The group's response is late, as it is beside a busy partition. */
START_TEST(a_commit_reads_only_the_rows_that_have_changed)
{
    int reads = 0;
    serve_lock();
    world_topic("idle", WORLD_PARTITIONS);
    serve_unlock();
    open_attached();
    for (int i = 0; i < WORLD_PARTITIONS; i++) {
        OK(krc_assign(handle, "idle", i, KRC_STORED, KRC_NO_END, &error));
        OK(krc_seek(handle, "idle", i, 0, &error));
    }
    assign();
    commit_batch(0);
    serve_hold(KRC_API_OFFSET_COMMIT);
    sqlite3_trace_v2(db, SQLITE_TRACE_STMT, count_statement, &reads);
    for (int64_t at = 10; at < 40; at += 10) {
        krc_done(next_batch(0, at, at + 9));
        sql(db, "BEGIN");
        OK(krc_commit(handle, &error));
        sql(db, "COMMIT");
    }
    serve_hold(KRC_API_COUNT);
    close_consumer();
    sqlite3_trace_v2(db, 0, NULL, NULL);
    ck_assert_int_eq(reads, 6); /* for each commit, one check and one proof */
    ck_assert_int_eq(group_offset(0), 40);
}
END_TEST

START_TEST(a_second_file_is_refused_unless_it_is_atomic)
{
    static const char *const modes[] = {"", "PRAGMA main.journal_mode = WAL",
                                        "PRAGMA results.journal_mode = WAL"};
    char *attach = sqlite3_mprintf("ATTACH %Q AS results", tempdir_path("results.db"));
    sql(db, attach);
    sqlite3_free(attach);
    sql(db, "PRAGMA synchronous = NORMAL; CREATE TABLE results.saved (x); CREATE TEMP TABLE x (x)");
    sql(db, modes[_i]);
    open_attached();
    assign();
    sql(db, "BEGIN; INSERT INTO x SELECT count() FROM saved");
    commit_batch(0);
    sql(db, "COMMIT; BEGIN IMMEDIATE; SELECT count() FROM saved");
    commit_batch(10);
    sql(db, "COMMIT; BEGIN; INSERT INTO saved VALUES (1)");
    krc_done(next_batch(0, 20, 29));
    ck_assert_int_eq(krc_commit(handle, &error), _i > 0 ? KRC_E_STATE : KRC_OK);
    ck_assert(_i == 0 || error.kind == KRC_KIND_NOT_ATOMIC);
}
END_TEST

START_TEST(a_recorded_loss_keeps_the_last_rowid)
{
    serve_lock();
    world_delete(p0, 10);
    serve_unlock();
    sql(db, "CREATE TABLE saved (x); INSERT INTO saved (rowid) VALUES (77)");
    open_attached();
    OK(krc_assign(handle, "t", 0, 0, KRC_NO_END, &error));
    commit_batch(10);
    ck_assert_int_eq(durable("SELECT lost_to FROM krc_resets"), 10);
    ck_assert_int_eq(sqlite3_last_insert_rowid(db), 77);
}
END_TEST

START_TEST(a_start_that_was_only_located_is_not_committed)
{
    int64_t offset;
    struct krc_checkpoint checkpoint;
    open_attached();
    assign();
    commit_batch(0);
    close_consumer();
    open_attached();
    OK(krc_assign(handle, "t", 0, KRC_LATEST, KRC_NO_END, &error));
    OK(krc_locate(handle, "t", 0, &offset, &error));
    OK(krc_checkpoint(handle, "t", 0, &checkpoint, &error));
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(offset, 40);
    ck_assert_int_eq(durable_offset(0), 10);
}
END_TEST

/* SQLite 3.34 lacks RETURNING, but count_changes also makes an INSERT return a row. */
START_TEST(an_unfinished_statement_is_no_lock)
{
    sqlite3_stmt *insert;
    open_attached();
    assign();
    krc_done(next_batch(0, 0, 9));
    sql(db, "CREATE TABLE saved (x); PRAGMA count_changes = ON; BEGIN");
    ck_assert_int_eq(sqlite3_prepare_v2(db, "INSERT INTO saved VALUES (1)", -1, &insert, NULL), 0);
    ck_assert_int_eq(sqlite3_step(insert), SQLITE_ROW);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_BUSY);
    check_says(error.message, "is unfinished on the attached connection; call sqlite3_reset");
    sqlite3_finalize(insert);
    sql(db, "PRAGMA count_changes = OFF");
    OK(krc_commit(handle, &error));
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/store_commits", begin_with_records, end_attached);
    tcase_add_loop_test(tc, a_queued_commit_reaches_the_store_and_the_group, 0, 3);
    tcase_add_test(tc, an_event_loop_sends_the_last_copy);
    tcase_add_test(tc, a_start_that_was_only_located_is_not_committed);
    tcase_add_test(tc, an_unfinished_statement_is_no_lock);
    tcase_add_test(tc, staged_offsets_rule_out_a_database);
    tcase_add_loop_test(tc, the_group_follows_inside_transactions, 0, 4);
    tcase_add_test(tc, polls_that_cannot_read_back_warn_once);
    tcase_add_test(tc, a_commit_reads_only_the_rows_that_have_changed);
    tcase_add_loop_test(tc, a_second_file_is_refused_unless_it_is_atomic, 0, 3);
    tcase_add_test(tc, a_recorded_loss_keeps_the_last_rowid);
    return end_tests("consumer/store_commits", tc);
}
