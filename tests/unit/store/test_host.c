/*
 * What a store shares with an application that uses SQLite itself.
 */
#include <sqlite3.h>

#include "store/private.h"
#include "store/store.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static krc_error error;
static struct krc_store *store;
static sqlite3 *db;
static int hook_calls;

static void sql(const char *text)
{
    ck_assert_msg(sqlite3_exec(db, text, NULL, NULL, NULL) == SQLITE_OK, "%s", sqlite3_errmsg(db));
}

/* SQLite refuses to be configured once it is initialised. */
static bool is_initialised(void)
{
    sqlite3_mem_methods methods;
    return sqlite3_config(SQLITE_CONFIG_GETMALLOC, &methods) != SQLITE_OK;
}

/* With SQLITE_OMIT_AUTOINIT, nothing else does that.  For a missing file, krc makes no other call of
 * SQLite, so an ordinary build shows it, too. */
START_TEST(a_store_initialises_sqlite_first)
{
    ck_assert(!is_initialised());
    ck_assert_int_lt(krc_store_open(&store, tempdir_path("no.db"), KRC_STORE_READ_ONLY, &error), 0);
    ck_assert(is_initialised());
}
END_TEST

/* In a shared cache, the application's open read would lock the store's tables. */
START_TEST(a_store_joins_no_shared_cache)
{
    ck_assert_int_eq(sqlite3_enable_shared_cache(1), SQLITE_OK);
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("a.db"), KRC_STORE_CREATE, &error),
                     KRC_OK);
    ck_assert_int_eq(sqlite3_open(tempdir_path("a.db"), &db), SQLITE_OK);
    sql("BEGIN; SELECT * FROM offsets");
    ck_assert_int_eq(krc_store_execute(store, "DELETE FROM offsets", "write", &error), KRC_OK);
    sqlite3_close(db);
    krc_store_close(store);
}
END_TEST

static int count_call(void *arg)
{
    (void)arg;
    hook_calls++;
    return 0;
}

static int append_row(void *text, int count, char **values, char **names)
{
    sqlite3_str_appendf(text, "%s=%s ", names[count - 1], values[count - 1]);
    return 0;
}

static char *settings(void)
{
    sqlite3_str *text = sqlite3_str_new(NULL);
    ck_assert_int_eq(
        sqlite3_exec(
            db,
            "PRAGMA busy_timeout; PRAGMA journal_mode; PRAGMA synchronous; PRAGMA foreign_keys;"
            "PRAGMA user_version; PRAGMA application_id; PRAGMA wal_autocheckpoint;"
            "PRAGMA query_only; PRAGMA soft_heap_limit; PRAGMA module_list",
            append_row, text, NULL),
        SQLITE_OK);
    for (int option = SQLITE_DBCONFIG_ENABLE_FKEY; option <= SQLITE_DBCONFIG_TRUSTED_SCHEMA;
         option++) {
        int value = -1;
        sqlite3_db_config(db, option, -1, &value);
        sqlite3_str_appendf(text, "%d", value);
    }
    return sqlite3_str_finish(text);
}

START_TEST(an_attached_connection_keeps_its_settings_and_hooks)
{
    ck_assert_int_eq(sqlite3_open(tempdir_path("app.db"), &db), SQLITE_OK);
    sql("PRAGMA busy_timeout = 7; PRAGMA synchronous = OFF; PRAGMA user_version = 9");
    sqlite3_commit_hook(db, count_call, NULL);
    sqlite3_set_last_insert_rowid(db, 77);
    char *before = settings();
    ck_assert_int_eq(krc_store_attach(&store, db, &error), KRC_OK);
    krc_store_close(store);
    char *after = settings();
    ck_assert_str_eq(after, before);
    ck_assert_int_eq(sqlite3_last_insert_rowid(db), 77);
    hook_calls = 0;
    sql("CREATE TABLE own (a)");
    ck_assert_int_eq(hook_calls, 1);
    ck_assert_int_eq(sqlite3_close(db), SQLITE_OK); /* no statement is left */
    sqlite3_free(before);
    sqlite3_free(after);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_store_initialises_sqlite_first, a_store_joins_no_shared_cache,
                                  an_attached_connection_keeps_its_settings_and_hooks};
    return run_tests("host", tests, sizeof tests / sizeof *tests, tempdir_make, tempdir_remove);
}
