/*
 * Pending commits: the previous rows are kept, and can be restored.
 */
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#include "store/store.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"
#include "store_tables/sinks.h"
#include "store_tables/pending.h"
#include "tests/support/resets.h"

static struct krc_store *store;
static krc_error error;

static void setup(void)
{
    tempdir_make();
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("krc.db"), KRC_STORE_CREATE, &error), 0);
    ck_assert_int_eq(krc_store_create_pending_tables(store, &error), 0);
    ck_assert_int_eq(krc_store_create_pending_tables(store, &error), 0); /* each run creates them
                                                                            again */
}

static void teardown(void)
{
    krc_store_close(store);
    tempdir_remove();
}

/* Writes a partition's rows, as after reading [from, to). */
static void put(int32_t partition, int64_t from, int64_t to)
{
    struct krc_stored row = {.offset = to,
                             .leader_epoch = 3,
                             .history = 1,
                             .settled = true,
                             .commit_time_ms = -1,
                             .account = {.from = from, .to = to, .delivered = to - from}};
    struct krc_stored_sink sink = {
        .history = 1, .file_offset = from, .length = 10 * to, .max_timestamp_ms = -1};
    ck_assert_int_eq(krc_store_put(store, "g", "t", partition, &row, &error), 0);
    ck_assert_int_eq(krc_store_put_sink(store, "t", partition, &sink, &error), 0);
}

static void add_pending(int32_t partition, int64_t owned_from, int64_t to)
{
    struct krc_pending pending = {.topic = "t",
                                  .partition = partition,
                                  .owned_from = owned_from,
                                  .member_id = "m-1",
                                  .is_classic = partition == 1};
    ck_assert_int_eq(krc_store_begin(store, &error), 0);
    ck_assert_int_eq(krc_store_add_pending(store, &pending, &error), 0);
    put(partition, owned_from, to);
    ck_assert_int_eq(krc_store_commit(store, &error), 0);
}

static void end(int32_t partition, bool taken)
{
    ck_assert_int_eq(krc_store_begin(store, &error), 0);
    ck_assert_int_eq(taken ? krc_store_confirm_pending(store, "t", partition, &error)
                           : krc_store_undo_pending(store, "t", partition, &error),
                     0);
    ck_assert_int_eq(krc_store_commit(store, &error), 0);
}

/* -1: there is no row. */
static void expect(int32_t partition, int64_t from, int64_t to)
{
    struct krc_stored row;
    struct krc_stored_sink sink;
    int there = to >= 0;
    ck_assert_int_eq(krc_store_load(store, "g", "t", partition, &row, &error), there);
    ck_assert_int_eq(krc_store_load_sink(store, "t", partition, &sink, &error), there);
    if (!there)
        return;
    ck_assert_int_eq(row.offset, to);
    ck_assert_int_eq(row.account.from, from);
    ck_assert_int_eq(row.account.to, to);
    ck_assert_int_eq(row.leader_epoch, 3);
    ck_assert_int_eq(sink.length, 10 * to);
    ck_assert_int_eq(sink.file_offset, from);
}

static struct krc_pending seen[4];
static size_t seen_count;

static int see(void *arg, const struct krc_pending *pending)
{
    (void)arg;
    ck_assert_str_eq(pending->topic, "t");
    ck_assert_str_eq(pending->member_id, "m-1");
    ck_assert_int_eq(pending->is_classic, pending->partition == 1);
    ck_assert_uint_lt(seen_count, 4);
    seen[seen_count++] = *pending;
    return 0;
}

static void expect_pending(size_t count)
{
    seen_count = 0;
    ck_assert_int_eq(krc_store_each_pending(store, see, NULL, &error), 0);
    ck_assert_uint_eq(seen_count, count);
}

START_TEST(undoing_the_first_commit)
{
    add_pending(1, 100, 150);
    expect(1, 100, 150);
    expect_pending(1);
    ck_assert_int_eq(seen[0].from, -1);
    ck_assert_int_eq(seen[0].to, 150);
    ck_assert_int_eq(seen[0].owned_from, 100);
    end(1, false);
    expect(1, -1, -1);
    expect_pending(0);
}
END_TEST

START_TEST(confirming_a_commit)
{
    add_pending(1, 100, 150);
    end(1, true);
    expect(1, 100, 150);
    expect_pending(0);
}
END_TEST

START_TEST(undoing_a_later_commit)
{
    add_pending(1, 100, 150);
    end(1, true);
    add_pending(1, 100, 200);
    expect_pending(1);
    ck_assert_int_eq(seen[0].from, 150);
    end(1, false);
    expect(1, 100, 150);
}
END_TEST

/* Topic names become file names. */
START_TEST(an_invalid_topic_name)
{
    add_pending(1, 0, 10);
    ck_assert_int_eq(sqlite3_exec(krc_store_connection(store),
                                  "UPDATE pending SET topic = '../../t';"
                                  "UPDATE offsets SET topic = '../../t'",
                                  NULL, NULL, NULL),
                     SQLITE_OK);
    ck_assert_int_eq(krc_store_each_pending(store, see, NULL, &error), KRC_E_STORE);
    ck_assert_ptr_nonnull(strstr(error.message, "is damaged (invalid topic name"));
}
END_TEST

/* Its lower 32 bits are another partition. */
START_TEST(an_invalid_partition)
{
    static const char sql[] = "PRAGMA ignore_check_constraints = ON;"
                              "UPDATE pending SET partition = 0x100000002;"
                              "UPDATE offsets SET partition = 0x100000002";
    add_pending(1, 0, 10);
    ck_assert_int_eq(sqlite3_exec(krc_store_connection(store), sql, NULL, NULL, NULL), SQLITE_OK);
    ck_assert_int_eq(krc_store_each_pending(store, see, NULL, &error), KRC_E_STORE);
    ck_assert_ptr_nonnull(strstr(error.message, "is damaged (invalid partition"));
}
END_TEST

/* SQLite would convert text to 0. */
START_TEST(an_invalid_previous_offset)
{
    static const char *const values[] = {"'x'", "-1", "2.5"};
    add_pending(1, 100, 150);
    end(1, true);
    add_pending(1, 100, 200);
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        char sql[64];
        snprintf(sql, sizeof sql, "UPDATE pending_offsets SET offset = %s", values[i]);
        ck_assert_int_eq(sqlite3_exec(krc_store_connection(store), sql, NULL, NULL, NULL),
                         SQLITE_OK);
        ck_assert_int_eq(krc_store_each_pending(store, see, NULL, &error), KRC_E_STORE);
        ck_assert_ptr_nonnull(strstr(error.message, "invalid pending offset"));
    }
}
END_TEST

START_TEST(partitions_are_independent)
{
    add_pending(1, 0, 10);
    add_pending(2, 0, 20);
    expect_pending(2);
    end(1, false);
    expect(1, -1, -1);
    expect(2, 0, 20);
    expect_pending(1);
    ck_assert_int_eq(seen[0].partition, 2);
}
END_TEST

START_TEST(pending_commits_survive_a_restart)
{
    add_pending(1, 100, 150);
    krc_store_close(store);
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("krc.db"), KRC_STORE_EXISTING, &error), 0);
    expect_pending(1);
    end(1, false);
    expect(1, -1, -1);
}
END_TEST

static int64_t stretches(void)
{
    sqlite3_stmt *row;
    ck_assert_int_eq(sqlite3_prepare_v2(krc_store_connection(store),
                                        "SELECT count(*) FROM stretches WHERE from_offset = 100"
                                        " AND to_offset = 150 AND delivered = 50",
                                        -1, &row, NULL),
                     SQLITE_OK);
    ck_assert_int_eq(sqlite3_step(row), SQLITE_ROW);
    int64_t count = sqlite3_column_int64(row, 0);
    sqlite3_finalize(row);
    return count;
}

/* The account of an earlier assignment is kept in another table, and restored if the commit is
 * undone. */
START_TEST(accounts_of_earlier_assignments)
{
    add_pending(1, 100, 150);
    end(1, true);
    ck_assert_int_eq(stretches(), 0);
    add_pending(1, 400, 450);
    ck_assert_int_eq(stretches(), 1);
    end(1, false);
    expect(1, 100, 150);
    ck_assert_int_eq(stretches(), 0);
    add_pending(1, 500, 550);
    end(1, true);
    add_pending(1, 500, 600);
    end(1, true);
    expect(1, 500, 600);
    ck_assert_int_eq(stretches(), 1);
}
END_TEST

static int add_digits(void *arg, const char *group, const char *topic, int32_t partition,
                      const struct krc_store_reset *reset)
{
    (void)group, (void)topic, (void)partition;
    *(int64_t *)arg = *(int64_t *)arg * 1000 + reset->to;
    return 0;
}

/* The offsets after all resets, three digits each. */
static int64_t resets(void)
{
    int64_t list = 0;
    ck_assert_int_eq(each_reset(store, "g", add_digits, &list, &error), 0);
    return list;
}

static void add_pending_reset(int64_t to, int64_t end)
{
    struct krc_pending pending = {
        .topic = "t", .partition = 1, .owned_from = 100, .member_id = "m"};
    struct krc_store_reset reset = {.history = 1, .from = -1, .to = to, .reason = "it is gone"};
    ck_assert_int_eq(krc_store_begin(store, &error), 0);
    ck_assert_int_eq(krc_store_add_pending(store, &pending, &error), 0);
    put(1, 100, end);
    ck_assert_int_eq(krc_store_add_reset(store, "g", "t", 1, &reset, &error), 0);
    ck_assert_int_eq(krc_store_add_reset(store, "g", "t", 2, &reset, &error), 0);
    ck_assert_int_eq(krc_store_commit(store, &error), 0);
}

/* Undoing a commit deletes only its own resets. */
START_TEST(resets_are_undone_with_the_commit)
{
    add_pending_reset(110, 150);
    ck_assert_int_eq(resets(), 110110);
    end(1, false);
    ck_assert_int_eq(resets(), 110);
    add_pending_reset(120, 150);
    end(1, true);
    ck_assert_int_eq(resets(), 120110120); /* sorted by partition */
    add_pending_reset(130, 200);
    end(1, false);
    ck_assert_int_eq(resets(), 120110120130);
}
END_TEST

START_TEST(a_second_pending_commit_is_refused)
{
    add_pending(1, 100, 150);
    ck_assert_int_eq(krc_store_begin(store, &error), 0);
    struct krc_pending again = {.topic = "t", .partition = 1, .owned_from = 100, .member_id = ""};
    ck_assert_int_eq(krc_store_add_pending(store, &again, &error), KRC_E_STORE);
    krc_store_rollback(store);
    expect_pending(1);
}
END_TEST

START_TEST(undoing_removes_later_epochs)
{
    struct krc_stored_epoch rows[] = {{2, 10}, {-1, 10}, {3, 40}};
    add_pending(1, 10, 40);
    end(1, true);
    add_pending(1, 10, 50);
    ck_assert_int_eq(krc_store_begin(store, &error), 0);
    ck_assert_int_eq(krc_store_put_epochs(store, "g", "t", 1, rows, 3, &error), 0);
    ck_assert_int_eq(krc_store_commit(store, &error), 0);
    end(1, false);
    ck_assert_int_eq(krc_store_load_epochs(store, "g", "t", 1, rows, 3, &error), 2);
    ck_assert_int_eq(rows[1].epoch, -1); /* it ends the epoch that has the same first offset */
}
END_TEST

int main(void)
{
    const TTest *tests[] = {undoing_removes_later_epochs,
                            undoing_the_first_commit,
                            confirming_a_commit,
                            undoing_a_later_commit,
                            an_invalid_topic_name,
                            an_invalid_partition,
                            an_invalid_previous_offset,
                            partitions_are_independent,
                            pending_commits_survive_a_restart,
                            accounts_of_earlier_assignments,
                            resets_are_undone_with_the_commit,
                            a_second_pending_commit_is_refused};
    return run_tests("store/pending", tests, sizeof tests / sizeof *tests, setup, teardown);
}
