/*
 * Old versions of SQLite: those that are too old, and those with the WAL-reset bug.
 */
#include <sqlite3.h>
#include <string.h>
#include <sys/stat.h>

#include "store/private.h"
#include "store/store.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"
#include "store_tables/throughput.h"

static krc_error error;
static int version;

/* Takes the place of the library's function. */
int __wrap_sqlite3_libversion_number(void), __real_sqlite3_libversion_number(void);
int __wrap_sqlite3_libversion_number(void)
{
    return version;
}

START_TEST(an_old_library_is_refused)
{
    struct krc_store *store;
    struct stat st;
    version = 3033000;
    int rc = krc_store_open(&store, tempdir_path("old.db"), KRC_STORE_CREATE, &error);
    version = __real_sqlite3_libversion_number();
    ck_assert_int_eq(rc, KRC_E_UNSUPPORTED);
    ck_assert_ptr_nonnull(strstr(error.message, "3.34 or later, but this process has loaded 3.33"));
    ck_assert_int_eq(stat(tempdir_path("old.db"), &st), -1);
}
END_TEST

static int count_strict_tables(struct krc_store *store)
{
    sqlite3_int64 count;
    ck_assert_int_eq(
        krc_store_query_number(
            store, "SELECT count(*) FROM sqlite_schema WHERE instr(sql, 'STRICT')", &count, &error),
        0);
    return (int)count;
}

static void check_refused(struct krc_store *store, const char *sql)
{
    ck_assert_int_eq(sqlite3_exec(store->db, sql, NULL, NULL, NULL) & 0xff, SQLITE_CONSTRAINT);
}

/* With `_i`, the store is created by SQLite 3.34; a later table is added by the present one. */
START_TEST(a_store_keeps_its_kind_of_tables)
{
    struct krc_store *store;
    version = _i ? 3034001 : __real_sqlite3_libversion_number();
    bool is_strict = version >= 3037000;
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("a.db"), KRC_STORE_CREATE, &error), 0);
    krc_store_close(store);
    version = __real_sqlite3_libversion_number();
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("a.db"), KRC_STORE_CREATE, &error), 0);
    ck_assert_int_eq(krc_store_add_sample(store, 1, 2, 3, &error), 0);
    ck_assert_int_eq(count_strict_tables(store), is_strict ? 8 : 0);
    check_refused(store, "UPDATE throughput SET records = 'many'");
    check_refused(store, "UPDATE throughput SET records = 1.5");
    check_refused(store, "INSERT INTO clusters VALUES ('g', x'00')");
    krc_store_close(store);
}
END_TEST

/* ---- Another connection tries to write whenever a checkpoint begins ------------------------- */

enum { CHECKPOINT_LOCK = 1 }; /* its index in the shared memory */

static sqlite3_io_methods methods;
static const sqlite3_io_methods *real_methods;
static sqlite3 *other;
static int checkpoints, writes;

static int lock(sqlite3_file *file, int index, int count, int flags)
{
    if (index == CHECKPOINT_LOCK && flags == (SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE)) {
        checkpoints++;
        writes += sqlite3_exec(other, "INSERT INTO t VALUES (0)", NULL, NULL, NULL) == SQLITE_OK;
    }
    return real_methods->xShmLock(file, index, count, flags);
}

START_TEST(nobody_writes_during_a_checkpoint)
{
    struct krc_store *store;
    sqlite3_file *file;
    struct stat st;
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("a.db"), KRC_STORE_CREATE, &error), 0);
    sqlite3 *db = krc_store_connection(store);
    ck_assert_int_eq(sqlite3_exec(db, "CREATE TABLE t (b)", NULL, NULL, NULL), SQLITE_OK);
    ck_assert_int_eq(sqlite3_open(tempdir_path("a.db"), &other), SQLITE_OK);
    ck_assert_int_eq(sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, (void *)&file), 0);
    real_methods = file->pMethods;
    methods = *real_methods;
    methods.xShmLock = lock;
    file->pMethods = &methods;
    for (int i = 0; i < 14; i++)
        ck_assert_int_eq(
            sqlite3_exec(db, "INSERT INTO t VALUES (zeroblob(1000000))", NULL, NULL, NULL), 0);
    file->pMethods = real_methods;
    ck_assert_int_ge(checkpoints, 2);
    ck_assert_int_eq(writes, 0);
    ck_assert_int_eq(stat(tempdir_path("a.db-wal"), &st), 0);
    ck_assert_int_lt(st.st_size, 7000000); /* the log was used again */
    ck_assert_int_eq(sqlite3_exec(other, "INSERT INTO t VALUES (0)", NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(other);
    krc_store_close(store);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("sqlite version", tempdir_make, tempdir_remove);
    version = __real_sqlite3_libversion_number();
    tcase_add_test(tc, an_old_library_is_refused);
    tcase_add_loop_test(tc, a_store_keeps_its_kind_of_tables, 0, 2);
    tcase_add_test(tc, nobody_writes_during_a_checkpoint);
    return end_tests("sqlite version", tc);
}
