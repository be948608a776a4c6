/*
 * Several processes that use a store, processes that are killed, and full disks.
 */
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "store/private.h"
#include "tests/support/run.h"
#include "tests/support/storefile.h"

START_TEST(several_processes_write_at_the_same_time)
{
    enum { PROCESSES = 3, COMMITS = 40 };
    pid_t children[PROCESSES];
    for (int i = 0; i < PROCESSES; i++) {
        children[i] = fork();
        if (children[i] != 0)
            continue;
        struct krc_store *store =
            open_store(KRC_STORE_CREATE); /* they also create it at the same time */
        for (int64_t n = 1; n <= COMMITS; n++) {
            OK(krc_store_begin(store, &error));
            int64_t shared = offset_of(store, "shared", 0);
            OK(put(store, "shared", 0, shared < 0 ? 1 : shared + 1));
            OK(put(store, "own", i, n));
            OK(krc_store_commit(store, &error));
        }
        krc_store_close(store);
        _exit(0);
    }
    for (int i = 0; i < PROCESSES; i++) {
        int status;
        ck_assert_int_eq(waitpid(children[i], &status, 0), children[i]);
        ck_assert_int_eq(status, 0);
    }
    struct krc_store *store = open_store(KRC_STORE_READ_ONLY);
    ck_assert_int_eq(offset_of(store, "shared", 0), PROCESSES * COMMITS);
    for (int i = 0; i < PROCESSES; i++)
        ck_assert_int_eq(offset_of(store, "own", i), COMMITS);
    krc_store_close(store);
}
END_TEST

START_TEST(a_second_handle_keeps_the_locks_of_the_first)
{
    create_store(5);
    struct krc_store *first = open_store(KRC_STORE_EXISTING), *second;
    ck_assert_int_eq(offset_of(first, "t", 0), 5);
    OK(krc_store_begin(first, &error));
    OK(put(first, "t", 0, 6));
    second = open_store(KRC_STORE_EXISTING);
    ck_assert_int_eq(offset_of(second, "t", 0), 5);
    sqlite3_busy_timeout(krc_store_connection(second), 1);
    FAILS(krc_store_begin(second, &error), KRC_E_BUSY, "locked by another process");
    krc_store_close(second);
    /* Without the lock, the shell would assume that nobody else uses the file, and remove the
     * log. */
    check_sql("SELECT offset FROM offsets", "5");
    char log[80];
    snprintf(log, sizeof log, "%s-wal", path);
    ck_assert_int_eq(access(log, F_OK), 0);
    OK(krc_store_commit(first, &error));
    check_sql("SELECT offset FROM offsets", "6");
    krc_store_close(first);
}
END_TEST

START_TEST(killed_during_a_transaction)
{
    create_store(5);
    pid_t child = fork();
    if (child == 0) {
        struct krc_store *store = open_store(KRC_STORE_EXISTING);
        OK(krc_store_begin(store, &error));
        for (int32_t partition = 0; partition < 2000; partition++)
            OK(put(store, "t", partition, 6));
        OK(sqlite3_db_cacheflush(store->db)); /* writes uncommitted pages to the log */
        kill(getpid(), SIGKILL);
    }
    int status;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    ck_assert_int_eq(offset_of(store, "t", 0), 5);
    ck_assert_int_eq(offset_of(store, "t", 1), -1);
    OK(krc_store_begin(store, &error));
    OK(put(store, "t", 1, 7));
    OK(krc_store_commit(store, &error));
    krc_store_close(store);
    check_sql("PRAGMA integrity_check", "ok");
}
END_TEST

/* A power failure during creation leaves a page of zeros, and the journal that undoes it. */

START_TEST(killed_during_creation)
{
    pid_t child = fork();
    if (child == 0) {
        sqlite3 *db;
        sqlite3_open(path, &db);
        sqlite3_exec(db, "BEGIN; CREATE TABLE t(x)", NULL, NULL, NULL);
        sqlite3_db_cacheflush(db);
        kill(getpid(), SIGKILL);
    }
    int status;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    char page[4096] = {0}, journal[80];
    snprintf(journal, sizeof journal, "%s-journal", path);
    ck_assert_int_eq(access(journal, F_OK), 0);
    write_at(0, page, sizeof page);
    create_store(5);
    check_sql("SELECT offset FROM offsets", "5");
    check_sql("SELECT count(*) FROM sqlite_schema WHERE name = 't'", "0");
}
END_TEST

static void fill(struct krc_store *store, int *rc)
{
    OK(krc_store_begin(store, &error));
    *rc = 0;
    for (int32_t partition = 0; partition < 5000 && *rc == 0; partition++)
        *rc = put(store, "filling", partition, 9);
    if (*rc == 0)
        *rc = krc_store_commit(store, &error);
}

START_TEST(a_full_disk)
{
    create_store(5);
    struct krc_store *store = open_store(KRC_STORE_EXISTING);
    int rc;
    ck_assert_int_eq(sqlite3_exec(store->db, "PRAGMA max_page_count = 20", NULL, NULL, NULL), 0);
    fill(store, &rc);
    FAILS(rc, KRC_E_NO_SPACE, "the disk is full; free some space and try again");
    krc_store_rollback(store);
    ck_assert_int_eq(offset_of(store, "t", 0), 5);
    ck_assert_int_eq(offset_of(store, "filling", 0), -1);
    ck_assert_int_eq(sqlite3_exec(store->db, "PRAGMA max_page_count = 100000", NULL, NULL, NULL),
                     0);
    fill(store, &rc);
    OK(rc);
    ck_assert_int_eq(offset_of(store, "filling", 4999), 9);
    krc_store_close(store);
}
END_TEST

START_TEST(a_file_size_limit)
{
    create_store(5);
    struct krc_store *store = open_store(KRC_STORE_EXISTING);
    struct rlimit before, small;
    int rc;
    signal(SIGXFSZ, SIG_IGN);
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    small = before;
    small.rlim_cur = 50000;
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &small), 0);
    fill(store, &rc);
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &before), 0);
    FAILS(rc, KRC_E_NO_SPACE, "File too large; free some disk space and try again");
    krc_store_rollback(store);
    ck_assert_int_eq(offset_of(store, "t", 0), 5);
    fill(store, &rc);
    OK(rc);
    krc_store_close(store);
    check_sql("SELECT count(*) FROM offsets", "5001");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        several_processes_write_at_the_same_time,
        a_second_handle_keeps_the_locks_of_the_first,
        killed_during_a_transaction,
        killed_during_creation,
        a_full_disk,
        a_file_size_limit,
    };
    return run_tests("store_crash", tests, sizeof tests / sizeof *tests, setup, teardown);
}
