/*
 * Losses and causes, as they are stored and as they are derived for an earlier release.
 */
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#include "base/strbuf.h"
#include "store_tables/files.h"
#include "store_tables/histories.h"
#include "store_tables/losses.h"
#include "store_tables/rename_group.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static struct krc_store *store;
static krc_error error;

static void setup(void)
{
    tempdir_make();
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("krc.db"), KRC_STORE_CREATE, &error), 0);
}

static void teardown(void)
{
    krc_store_close(store);
    tempdir_remove();
}

static int print_cause(void *text, const struct krc_stored_cause *row, krc_error *why)
{
    krc_build(text, "%d:%s ", (int)row->history,
              row->cause == KRC_HISTORY_RECREATED ? "recreated" : "truncated");
    return krc_strbuf_check(text, why);
}

static int print_loss(void *text, const struct krc_stored_loss *row, krc_error *why)
{
    krc_build(text, "%d-%d:%s ", (int)row->from, (int)row->to,
              row->kind == KRC_LOSS_LOST ? "lost" : "skipped");
    return krc_strbuf_check(text, why);
}

static void expect(const char *rows)
{
    struct krc_strbuf text = {0};
    ck_assert_int_eq(krc_store_each_cause(store, print_cause, &text, &error), KRC_OK);
    ck_assert_int_eq(krc_store_each_loss(store, print_loss, &text, &error), KRC_OK);
    ck_assert_str_eq(krc_built(&text), rows);
    krc_strbuf_free(&text);
}

START_TEST(of_an_earlier_release)
{
    static const char sql[] =
        "INSERT INTO histories SELECT 'g', 't', 0, column1, column2, 0, 0, 0, 0, 0, 0, 0, 0 FROM"
        " (VALUES (1, NULL), (2, zeroblob(16)), (3, zeroblob(16)), (4, randomblob(16)));"
        "INSERT INTO resets VALUES (1, 0, 'g', 't', 0, 1, 5, 9, 5, 9, 'the offset is before'),"
        " (2, 0, 'g', 't', 0, 2, 9, 0, 0, 0, 'the topic was recreated: its topic id changed')";
    ck_assert_int_eq(sqlite3_exec(krc_store_connection(store), sql, NULL, NULL, NULL), SQLITE_OK);
    expect("2:recreated 3:truncated 4:recreated 5-9:lost ");
    ck_assert_int_eq(krc_store_make_archive(store, &error), KRC_OK);
    expect("2:recreated 3:truncated 4:recreated 5-9:lost ");
}
END_TEST

START_TEST(merged_and_withdrawn)
{
    static const struct krc_stored_loss rows[] = {{"t", 0, 1, 0, 5, KRC_LOSS_LOST},
                                                  {"t", 0, 1, 6, 7, KRC_LOSS_LOST},
                                                  {"t", 0, 1, 7, 9, KRC_LOSS_LOST},
                                                  {"t", 0, 1, 9, 12, KRC_LOSS_SKIPPED}};
    ck_assert_int_eq(krc_store_make_archive(store, &error), KRC_OK);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        ck_assert_int_eq(krc_store_put_loss(store, &rows[i], &error), KRC_OK);
    ck_assert_int_eq(krc_store_withdraw_losses(store, "t", 1, 0, &error), KRC_OK);
    expect("0-5:lost 6-9:lost 9-12:skipped ");
    ck_assert_int_eq(krc_store_withdraw_losses(store, "t", 0, 7, &error), KRC_OK);
    expect("0-5:lost 6-7:lost ");
}
END_TEST

static void execute(const char *sql)
{
    ck_assert_int_eq(sqlite3_exec(krc_store_connection(store), sql, NULL, NULL, NULL), SQLITE_OK);
}

START_TEST(no_row_outlives_a_silent_rollback)
{
    const struct krc_stored_loss row = {"t", 0, 1, 0, 5, KRC_LOSS_LOST};
    ck_assert_int_eq(krc_store_make_archive(store, &error), KRC_OK);
    ck_assert_int_eq(krc_store_begin(store, &error), KRC_OK);
    execute("ROLLBACK");
    ck_assert_int_eq(krc_store_end(store, krc_store_put_loss(store, &row, &error), &error),
                     KRC_E_STORE);
    ck_assert_ptr_nonnull(strstr(error.message, "SQLite has rolled back the transaction"));
    expect("");
    ck_assert_int_eq(krc_store_put_loss(store, &row, &error), KRC_OK);
    expect("0-5:lost ");
}
END_TEST

START_TEST(an_impossible_loss_is_damage)
{
    static const char *const changes[] = {"kind = 3",    "topic = '../t'",   "partition = -1",
                                          "history = 0", "from_offset = -1", "to_offset = 0"};
    ck_assert_int_eq(krc_store_make_archive(store, &error), KRC_OK);
    execute("INSERT INTO losses VALUES ('t', 0, 1, 0, 5, 1)");
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        char sql[100];
        struct krc_strbuf text = {0};
        snprintf(sql, sizeof sql, "BEGIN; UPDATE losses SET %s", changes[i]);
        execute(sql);
        ck_assert_int_eq(krc_store_each_loss(store, print_loss, &text, &error), KRC_E_STORE);
        ck_assert_ptr_nonnull(strstr(error.message, "is damaged"));
        execute("ROLLBACK");
    }
    expect("0-5:lost ");
}
END_TEST

static int count_lost(void *sum, const char *group, const char *topic, int32_t partition,
                      const struct krc_stored *stored)
{
    (void)group, (void)topic, (void)partition;
    *(int64_t *)sum += stored->account.lost;
    return 0;
}

START_TEST(an_impossible_history_is_damage)
{
    int64_t lost = 0;
    execute("INSERT INTO histories VALUES ('g', 't', 0, 1, NULL, 0, 5, 0, 0, 0, 0, 5, 0)");
    ck_assert_int_eq(krc_store_each_history(store, count_lost, &lost, &error), KRC_OK);
    execute("PRAGMA ignore_check_constraints = ON; UPDATE histories SET lost = 4");
    ck_assert_int_eq(krc_store_each_history(store, count_lost, &lost, &error), KRC_E_STORE);
    ck_assert_ptr_nonnull(strstr(error.message, "does not add up"));
    execute("UPDATE histories SET lost = 5, topic = '../t'");
    ck_assert_int_eq(krc_store_each_history(store, count_lost, &lost, &error), KRC_E_STORE);
    ck_assert_ptr_nonnull(strstr(error.message, "invalid key"));
    ck_assert_int_eq(lost, 5);
}
END_TEST

START_TEST(a_renamed_group_overwrites_no_history)
{
    execute("INSERT INTO histories SELECT column1, 't', 0, 1, NULL, 0, 5, 0, 0, 0, 0, 5, 0 FROM "
            "(VALUES ('g'), ('h'))");
    ck_assert_int_eq(krc_store_rename_group(store, "g", "h", &error), KRC_E_STORE);
    ck_assert_int_eq(krc_store_rename_group(store, "g", "i", &error), KRC_OK);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {of_an_earlier_release,
                                  merged_and_withdrawn,
                                  no_row_outlives_a_silent_rollback,
                                  an_impossible_loss_is_damage,
                                  an_impossible_history_is_damage,
                                  a_renamed_group_overwrites_no_history};
    return run_tests("store: losses", tests, sizeof tests / sizeof *tests, setup, teardown);
}
