/*
 * Losses and causes, as they are stored and as they are derived for an earlier release.
 */
#include <sqlite3.h>

#include "base/strbuf.h"
#include "store/files.h"
#include "store/losses.h"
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

int main(void)
{
    const TTest *const tests[] = {of_an_earlier_release, merged_and_withdrawn};
    return run_tests("store: losses", tests, sizeof tests / sizeof *tests, setup, teardown);
}
