/*
 * Files that are no valid store, that are from another version, or that may not be read or written.
 */
#include <errno.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "store/private.h"
#include "tests/support/run.h"
#include "tests/support/storefile.h"
#include "tests/support/resets.h"

/* Names, sizes and checksums of all files in the folder. */
static char *folder_content(void)
{
    char command[160], *text = calloc(1, 65536);
    snprintf(command, sizeof command, "cd %s && for f in $(ls -A); do ls -l $f; cksum $f; done",
             folder);
    FILE *pipe = popen(command, "r");
    ck_assert_ptr_nonnull(pipe);
    ck_assert_uint_gt(fread(text, 1, 65535, pipe), 0);
    pclose(pipe);
    return text;
}

static void must_refuse_and_not_change(int code, const char *words)
{
    char *before = folder_content();
    struct krc_store *store;
    for (int mode = KRC_STORE_CREATE; mode <= KRC_STORE_READ_ONLY; mode++) {
        FAILS(krc_store_open(&store, path, (enum krc_store_mode)mode, &error), code, words);
        ck_assert_ptr_null(store);
        char *after = folder_content();
        ck_assert_str_eq(before, after);
        free(after);
    }
    free(before);
}

static int ignore_reset(void *arg, const char *group, const char *topic, int32_t partition,
                        const struct krc_store_reset *reset)
{
    (void)arg, (void)group, (void)topic, (void)partition, (void)reset;
    return 0;
}

START_TEST(only_one_mode_creates_a_store)
{
    struct krc_store *store;
    FAILS(krc_store_open(&store, path, KRC_STORE_EXISTING, &error), KRC_E_NOT_FOUND,
          "no offset store");
    FAILS(krc_store_open(&store, path, KRC_STORE_READ_ONLY, &error), KRC_E_NOT_FOUND,
          "no offset store");
    ck_assert_int_ne(access(path, F_OK), 0);
    write_at(0, "", 0); /* an empty file is not a store */
    FAILS(krc_store_open(&store, path, KRC_STORE_READ_ONLY, &error), KRC_E_NOT_FOUND,
          "no offset store");
    krc_store_close(open_store(KRC_STORE_CREATE));
    krc_store_close(open_store(KRC_STORE_EXISTING));
}
END_TEST

START_TEST(special_file_names)
{
    ck_assert_int_eq(chdir(folder), 0);
    static const char *const names[] = {":memory:", "file:a?mode=ro#b%41", "a b'c"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct krc_store *store;
        OK(krc_store_open(&store, names[i], KRC_STORE_CREATE, &error));
        krc_store_close(store);
        ck_assert_int_eq(access(names[i], F_OK), 0);
    }
    struct krc_store *store;
    ck_assert_int_eq(krc_store_open(&store, "", KRC_STORE_CREATE, &error), KRC_E_INVALID);
    ck_assert_str_eq(error.message, "the name of the offset store is empty");
    ck_assert_int_eq(chdir("/"), 0);
}
END_TEST

START_TEST(files_of_other_programs_are_not_changed)
{
    struct krc_store *store;
    write_at(0, "just a text", 11);
    must_refuse_and_not_change(KRC_E_STORE, "not a SQLite file");
    char zeros[8192] = {0};
    write_at(0, zeros, sizeof zeros);
    must_refuse_and_not_change(KRC_E_STORE, "not a SQLite file");
    unlink(path);
    check_sql("CREATE TABLE theirs(x); INSERT INTO theirs VALUES (1)", "");
    must_refuse_and_not_change(KRC_E_STORE, "a SQLite file of another program");
    unlink(path);
    ck_assert_int_eq(mkdir(path, 0700), 0);
    FAILS(krc_store_open(&store, path, KRC_STORE_CREATE, &error), KRC_E_STORE,
          "is not a regular file");
}
END_TEST

START_TEST(a_newer_store_is_not_changed)
{
    create_store(5);
    write_at(60, "\0\0\0\4", 4);
    must_refuse_and_not_change(KRC_E_STORE,
                               "is from a newer krc (version 4, this krc supports up to 3)");
}
END_TEST

static void create_version_1(void)
{
    create_store(5);
    check_sql("DROP TABLE epochs; DROP TABLE clusters; PRAGMA user_version = 1", "");
}

START_TEST(version_1_is_upgraded_when_opened_for_writing)
{
    struct krc_stored_epoch epoch = {4, 0};
    const char *cluster;
    create_version_1();
    struct krc_store *store = open_store(KRC_STORE_READ_ONLY);
    ck_assert_int_eq(offset_of(store, "t", 0), 5);
    ck_assert_int_eq(krc_store_load_epochs(store, "g", "t", 0, &epoch, 1, &error), 0);
    ck_assert_int_eq(krc_store_load_cluster(store, "g", &cluster, &error), 0);
    krc_store_close(store);
    check_sql("PRAGMA user_version", "1");
    store = open_store(KRC_STORE_EXISTING);
    check_sql("PRAGMA user_version", "2");
    ck_assert_int_eq(offset_of(store, "t", 0), 5);
    OK(krc_store_begin(store, &error));
    OK(krc_store_put_epochs(store, "g", "t", 0, &epoch, 1, &error));
    OK(krc_store_put_cluster(store, "g", "c", &error));
    OK(krc_store_commit(store, &error));
    ck_assert_int_eq(krc_store_load_cluster(store, "g", &cluster, &error), 1);
    ck_assert_str_eq(cluster, "c");
    OK(krc_store_begin(store, &error));
    OK(krc_store_delete(store, "g", "t", 0, &error));
    OK(krc_store_commit(store, &error));
    ck_assert_int_eq(krc_store_load_epochs(store, "g", "t", 0, &epoch, 1, &error), 0);
    krc_store_close(store);
}
END_TEST

START_TEST(a_failed_upgrade_leaves_version_1)
{
    struct krc_store *store;
    create_version_1();
    check_sql("CREATE VIEW clusters AS SELECT 1", "");
    FAILS(krc_store_open(&store, path, KRC_STORE_EXISTING, &error), KRC_E_STORE,
          "cannot upgrade the tables");
    check_sql("PRAGMA user_version", "1");
    check_sql("SELECT count(*) FROM sqlite_schema WHERE name = 'epochs'", "0");
}
END_TEST

START_TEST(damaged_stores_are_not_changed)
{
    struct stat st;
    struct krc_store_reset reset = {1, 1, 2, 3, 2, 3, "why"};
    create_store(5);
    struct krc_store *healthy = open_store(KRC_STORE_EXISTING);
    OK(krc_store_begin(healthy, &error));
    OK(krc_store_add_reset(healthy, "g", "t", 0, &reset, &error));
    OK(krc_store_commit(healthy, &error));
    krc_store_close(healthy);
    ck_assert_int_eq(stat(path, &st), 0);
    char original_schema[8];
    read_at(100, original_schema, 8);
    write_at(60, "\0\0\0\0", 4);
    must_refuse_and_not_change(KRC_E_STORE, "is damaged");
    write_at(60, "\0\0\0\2", 4);
    krc_store_close(open_store(KRC_STORE_EXISTING));

    char page[4096];
    memset(page, 0x5a, sizeof page);
    write_at(100, page, 8); /* the page of the schema */
    must_refuse_and_not_change(KRC_E_STORE, "is damaged (");
    write_at(100, original_schema, 8);
    for (long at = 4096; at < st.st_size; at += 4096) { /* all other pages */
        char original[4096];
        read_at(at, original, sizeof original);
        write_at(at, page, sizeof page);
        struct krc_store *store;
        int rc = krc_store_open(&store, path, KRC_STORE_EXISTING, &error);
        if (rc == 0) { /* pages of resets are only read when needed */
            FAILS(each_reset(store, NULL, ignore_reset, NULL, &error), KRC_E_STORE, "is damaged (");
            krc_store_close(store);
        } else {
            must_refuse_and_not_change(KRC_E_STORE, "is damaged (");
        }
        write_at(at, original, sizeof original);
    }
    ck_assert_int_eq(truncate(path, st.st_size - 4096), 0);
    must_refuse_and_not_change(KRC_E_STORE, "is damaged (");
    ck_assert_int_eq(truncate(path, 99), 0);
    must_refuse_and_not_change(KRC_E_STORE, "not a SQLite file");
}
END_TEST

START_TEST(the_log_of_a_damaged_store_is_kept)
{
    create_store(5);
    pid_t child = fork();
    if (child == 0) { /* exits without closing, so its commit stays in the log */
        struct krc_store *store = open_store(KRC_STORE_EXISTING);
        OK(krc_store_begin(store, &error));
        OK(put(store, "t", 0, 6));
        OK(krc_store_commit(store, &error));
        _exit(0);
    }
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
    char log[80], page[4096];
    struct stat before, after;
    struct krc_store *store;
    snprintf(log, sizeof log, "%s-wal", path);
    ck_assert_int_eq(stat(log, &before), 0);
    memset(page, 0x5a, sizeof page);
    ck_assert_int_eq(stat(path, &after), 0);
    long last = after.st_size - 4096; /* a page that is not in the log */
    write_at(last, page, sizeof page);
    FAILS(krc_store_open(&store, path, KRC_STORE_EXISTING, &error), KRC_E_STORE, "is damaged (");
    ck_assert_int_eq(stat(log, &after), 0);
    ck_assert_int_eq(before.st_size, after.st_size);
    char still[4096];
    read_at(last, still, sizeof still);
    ck_assert_mem_eq(still, page, sizeof page);
}
END_TEST

START_TEST(missing_tables)
{
    static const char *const tables[] = {"offsets",  "histories", "resets",  "epochs",
                                         "clusters", "sinks",     "settings"};
    char sql[128], words[64];
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        ck_assert(unlink(path) == 0 || errno == ENOENT);
        create_store(5);
        snprintf(words, sizeof words, "has no table \"%s\"", tables[i]);
        snprintf(sql, sizeof sql, "ALTER TABLE %s RENAME TO other", tables[i]);
        check_sql(sql, "");
        must_refuse_and_not_change(KRC_E_STORE, words);
        snprintf(sql, sizeof sql, "CREATE VIEW %s AS SELECT * FROM other", tables[i]);
        check_sql(sql, "");
        must_refuse_and_not_change(KRC_E_STORE, words);
    }
}
END_TEST

/* Runs `body` as a user without root's permissions. */
static void as_user(void (*body)(void))
{
    uid_t user = geteuid();
    ck_assert_int_eq(seteuid(user == 0 ? 65534 : user), 0);
    body();
    ck_assert_int_eq(seteuid(user), 0);
}

static void read_only_folder(void)
{
    struct krc_store *store = open_store(KRC_STORE_READ_ONLY);
    ck_assert_int_eq(offset_of(store, "t", 0), 5);
    krc_store_close(store);
    FAILS(krc_store_open(&store, path, KRC_STORE_CREATE, &error), KRC_E_IO, "cannot");
}

static void unread_log(void)
{
    struct krc_store *store;
    FAILS(krc_store_open(&store, path, KRC_STORE_READ_ONLY, &error), KRC_E_IO,
          "copy both files to another directory");
}

static void unreadable(void)
{
    struct krc_store *store;
    FAILS(krc_store_open(&store, path, KRC_STORE_READ_ONLY, &error), KRC_E_IO, "Permission denied");
    FAILS(krc_store_open(&store, path, KRC_STORE_CREATE, &error), KRC_E_IO, "Permission denied");
}

START_TEST(read_only_folders)
{
    char log[80];
    create_store(5);
    ck_assert_int_eq(chmod(path, 0444), 0);
    ck_assert_int_eq(chmod(folder, 0555), 0);
    as_user(read_only_folder);
    snprintf(log, sizeof log, "%s-wal", path);
    ck_assert_int_eq(chmod(folder, 0755), 0);
    FILE *file = fopen(log, "w");
    ck_assert_int_eq(fputs("commits", file) >= 0, 1);
    fclose(file);
    ck_assert_int_eq(chmod(log, 0444), 0);
    ck_assert_int_eq(chmod(folder, 0555), 0);
    as_user(unread_log);
    ck_assert_int_eq(chmod(path, 0000), 0);
    as_user(unreadable);
}
END_TEST

START_TEST(a_missing_folder)
{
    struct krc_store *store;
    snprintf(path, sizeof path, "%s/none/krc.db", folder);
    FAILS(krc_store_open(&store, path, KRC_STORE_CREATE, &error), KRC_E_NOT_FOUND,
          "No such file or directory");
}
END_TEST

START_TEST(network_file_systems)
{
    ck_assert_str_eq(krc_store_network_file_system(0x6969, NULL), "NFS");
    ck_assert_str_eq(krc_store_network_file_system(0xff534d42, NULL), "CIFS");
    ck_assert_str_eq(krc_store_network_file_system((unsigned long)0xffffffffff534d42, NULL),
                     "CIFS");
    ck_assert_str_eq(krc_store_network_file_system(0x01021997, ""), "9p");
    ck_assert_str_eq(krc_store_network_file_system(0x65735546, "fuse.sshfs"), "sshfs");
    ck_assert_ptr_null(krc_store_network_file_system(0x65735546, "fuse.fuse-overlayfs"));
    ck_assert_ptr_null(krc_store_network_file_system(0x65735546, "fuseblk"));
    ck_assert_ptr_null(krc_store_network_file_system(0x65735546, NULL));
    ck_assert_ptr_null(krc_store_network_file_system(0xef53, "fuse.sshfs")); /* ext4 */
    ck_assert_ptr_null(krc_store_network_file_system(0x01021994, NULL));     /* tmpfs */
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        only_one_mode_creates_a_store,
        special_file_names,
        files_of_other_programs_are_not_changed,
        a_newer_store_is_not_changed,
        version_1_is_upgraded_when_opened_for_writing,
        a_failed_upgrade_leaves_version_1,
        damaged_stores_are_not_changed,
        the_log_of_a_damaged_store_is_kept,
        missing_tables,
        read_only_folders,
        a_missing_folder,
        network_file_systems,
    };
    return run_tests("store_file", tests, sizeof tests / sizeof *tests, setup, teardown);
}
