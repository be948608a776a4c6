/*
 * Creates, opens and upgrades the SQLite offset store, and runs its transactions.
 */
#include "store/store.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/system.h"
#include "store/private.h"

enum { BUSY_MS = 10000, BUSY_AT_END_MS = 1000, BUSY_LOOK_MS = 20 };
#define SWITCH_TRIES 100

/* ---- Creating a store ----------------------------------------------------------------------- */

/* Another process may have created the tables in the meantime. */
int krc_store_make_tables(struct krc_store *store, krc_error *error)
{
    sqlite3_int64 version;
    char numbers[80];
    snprintf(numbers, sizeof numbers, "PRAGMA application_id = %d; PRAGMA user_version = %d",
             KRC_STORE_APPLICATION_ID, KRC_STORE_SCHEMA_VERSION);
    KRC_TRY(krc_store_execute(store, "BEGIN IMMEDIATE", "create the tables", error));
    KRC_TRY(krc_store_query_number(store, "PRAGMA user_version", &version, error));
    if (version == 0) {
        KRC_TRY(krc_store_create(store, krc_store_schema, "create the tables", error));
        KRC_TRY(krc_store_create(store, krc_store_schema_2, "create the tables", error));
        KRC_TRY(krc_store_create(store, krc_store_sink_schema, "create the tables", error));
        KRC_TRY(krc_store_execute(store, numbers, "create the tables", error));
    }
    return krc_store_execute(store, "COMMIT", "create the tables", error);
}

/*
 * Switches the file to WAL mode.  The switch needs exclusive access, and SQLite does not wait for
 * the lock.  So between attempts an empty transaction waits for other processes.
 */
static int switch_to_wal(struct krc_store *store, krc_error *error)
{
    for (int i = 0; i < SWITCH_TRIES; i++) {
        int rc = sqlite3_exec(store->db, "PRAGMA journal_mode = WAL", NULL, NULL, NULL);
        if (rc == SQLITE_OK)
            return KRC_OK;
        if ((rc & 0xff) != SQLITE_BUSY)
            break;
        KRC_TRY(krc_store_execute(store, "BEGIN IMMEDIATE; COMMIT", "begin a transaction", error));
    }
    return krc_store_fail(store, error, "begin a transaction");
}

/*
 * Syncs the store's directory.  Otherwise the file could be gone after a power failure, or be
 * undone by its old journal or log.  SQLite flushes the directory, too, but ignores a failure.
 */
static int sync_folder(struct krc_store *store, krc_error *error)
{
    char *folder = krc_store_folder(sqlite3_db_filename(store->db, "main"));
    if (folder == NULL)
        return krc_fail_nomem(error, strlen(store->path));
    int rc = KRC_OK;
    int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 ? errno != EACCES : krc_sync_folder(fd) < 0)
        rc = krc_fail_errno(error, "cannot sync the directory of the offset store %s", store->path);
    if (fd >= 0)
        close(fd);
    free(folder);
    return rc;
}

/*
 * The tables are created with a rollback journal, and then the file is switched to WAL.  So the
 * header of the main file always shows that it is krc's, even if the log is lost.
 */
static int make(struct krc_store *store, krc_error *error)
{
    KRC_TRY(krc_store_make_tables(store, error));
    KRC_TRY(switch_to_wal(store, error));
    return sync_folder(store, error);
}

/* Upgrades from version 1.  Another process may have done it in the meantime. */
static int upgrade_tables(struct krc_store *store, krc_error *error)
{
    sqlite3_int64 version;
    char number[40];
    snprintf(number, sizeof number, "PRAGMA user_version = %d", KRC_STORE_SCHEMA_VERSION);
    KRC_TRY(krc_store_query_number(store, "PRAGMA user_version", &version, error));
    store->version = KRC_STORE_SCHEMA_VERSION;
    if (version == 1) {
        KRC_TRY(krc_store_create(store, krc_store_schema_2, "upgrade the tables", error));
        KRC_TRY(krc_store_execute(store, number, "upgrade the tables", error));
        store->upgraded_from = 1;
    }
    return KRC_OK;
}

int krc_store_upgrade(struct krc_store *store, krc_error *error)
{
    if (store->version >= KRC_STORE_SCHEMA_VERSION)
        return KRC_OK;
    KRC_TRY(krc_store_begin(store, error));
    return krc_store_end(store, upgrade_tables(store, error), error);
}

/* ---- Opening ------------------------------------------------------------------------------- */

/*
 * Prefixes a relative path with "./", so that SQLite does not interpret names such as "file:a?b"
 * and ":memory:".
 */
static char *plain_name(const char *path)
{
    char *name = NULL;
    if (asprintf(&name, "%s%s", path[0] == '/' ? "" : "./", path) < 0)
        return NULL;
    return name;
}

/*
 * Disables the application's triggers, so that krc's writes never touch the application's tables.
 * The schema is trusted, because some versions of SQLite otherwise refuse the whole file if it has
 * an index on JSON.
 */
static int ignore_application(sqlite3 *db)
{
    int rc = sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, NULL);
    return rc == SQLITE_OK ? sqlite3_db_config(db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 1, NULL) : rc;
}

/* SQLite's busy handler: whether to try again after `tries` attempts.  After the application asked
 * to stop, all calls together wait for at most one second. */
static int on_busy(void *arg, int tries)
{
    struct krc_store *store = arg;
    bool ends = krc_is_interrupted(store->interrupt);
    if ((tries == 0 && !ends) || ends != store->ends)
        store->waited_ms = 0;
    store->ends = ends;
    if (store->waited_ms >= (ends ? BUSY_AT_END_MS : BUSY_MS))
        return 0;
    int ms = tries < BUSY_LOOK_MS ? tries + 1 : BUSY_LOOK_MS;
    sqlite3_sleep(ms);
    store->waited_ms += ms;
    return 1;
}

/* Returns SQLite's code, which is positive, or an error of krc. */
static int connect(struct krc_store *store, const char *name, int flags, krc_error *error)
{
    flags |=
        SQLITE_OPEN_PRIVATECACHE; /* the application may have made the shared one the default */
    int rc = sqlite3_open_v2(name, &store->db, flags | SQLITE_OPEN_NOMUTEX, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_extended_result_codes(store->db, true);
    if (rc == SQLITE_OK)
        rc = krc_store_distrust(store->db); /* must come before SQLite reads the schema */
    if (rc == SQLITE_OK && store->attached)
        rc = ignore_application(store->db);
    if (rc != SQLITE_OK)
        return rc;
    KRC_TRY(krc_store_check_companions(store->db, error));
    sqlite3_busy_handler(store->db, on_busy, store);
    krc_store_guard_checkpoints(store->db);
    return sqlite3_exec(store->db, "SELECT 1 FROM sqlite_schema", NULL, NULL, NULL);
}

/*
 * Opens the store for reading.  Even readers need shared memory files next to the store, and only a
 * connection that can write removes them.  So readers also open the store for writing if possible,
 * with query_only.  In a read-only folder these files cannot be created; then the main file is read
 * alone, which is correct only if the write-ahead log is empty.
 */
static int connect_to_read(struct krc_store *store, const char *name, krc_error *error)
{
    bool local = krc_store_require_local(store->path, NULL) == KRC_OK;
    int rc = connect(store, name, local ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY, error);
    KRC_TRY(rc);
    if (rc == SQLITE_OK)
        return krc_store_execute(store, "PRAGMA query_only = ON", "read", error);
    if ((rc & 0xff) != SQLITE_CANTOPEN && (rc & 0xff) != SQLITE_READONLY)
        return krc_store_fail(store, error, "read");
    if (krc_store_has_wal(store->path))
        return krc_fail(
            error, KRC_E_IO,
            "cannot read the offset store %s: its newest commits are in %s-wal, which needs write "
            "permission for the directory; copy both files to another directory",
            store->path, store->path);
    sqlite3_close(store->db);
    store->db = NULL;
    char *uri = krc_store_immutable_uri(name);
    if (uri == NULL)
        return krc_fail_nomem(error, strlen(name));
    rc = connect(store, uri, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, error);
    free(uri);
    return rc <= SQLITE_OK ? rc : krc_store_fail(store, error, "read");
}

static int connect_to_write(struct krc_store *store, const char *name, enum krc_store_mode mode,
                            krc_error *error)
{
    KRC_TRY(krc_store_require_local(store->path, error));
    int rc = connect(store, name, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, error);
    if (rc != SQLITE_OK)
        return rc < 0 ? rc : krc_store_fail(store, error, "begin a transaction");
    if (sqlite3_db_readonly(store->db, "main"))
        return krc_fail(error, KRC_E_IO, "cannot write to the offset store %s: no write permission",
                        store->path);
    KRC_TRY(krc_store_execute(store, "PRAGMA synchronous = FULL; PRAGMA fullfsync = ON",
                              "begin a transaction", error));
    sqlite3_int64 version, wal;
    KRC_TRY(krc_store_query_number(store, "PRAGMA user_version", &version, error));
    KRC_TRY(krc_store_query_number(store, "SELECT journal_mode = 'wal' FROM pragma_journal_mode",
                                   &wal, error));
    if (version == 0 && mode == KRC_STORE_CREATE_FOR_RECORDS)
        KRC_TRY(krc_store_execute(store, "PRAGMA page_size = 16384", "create the tables", error));
    return version == 0 || !wal ? make(store, error) : sync_folder(store, error);
}

/*
 * Runs SQLite's own check of the small tables, whose size depends on the number of partitions.
 * Does not read the records of a SQLite sink in the same file.
 */
static int check_tables(struct krc_store *store, krc_error *error)
{
    static const char sql[] =
        "SELECT quick_check FROM (SELECT 'offsets' AS t UNION ALL SELECT 'histories' UNION ALL "
        "SELECT 'sinks' UNION ALL SELECT 'settings' UNION ALL SELECT name FROM sqlite_schema WHERE "
        "name IN ('epochs', 'clusters')), pragma_quick_check(t) WHERE quick_check <> 'ok'";
    return krc_store_refuse_found(store, sql, krc_store_fail_damaged, error);
}

static int fail_none(const struct krc_store *store, krc_error *error)
{
    bool has_scheme = strstr(store->path, "://") != NULL || strncmp(store->path, "sqlite:", 7) == 0;
    return krc_fail(error, KRC_E_NOT_FOUND, "no offset store %s: %s", store->path,
                    has_scheme ? "name a store by the plain path of its local SQLite file"
                               : "nothing was committed to it yet");
}

enum opening { UPGRADES = 1, TRUSTS_TABLES = 2 };

/*
 * Checks that the tables exist and are intact.  If krc was killed while it created the file, SQLite
 * has just rolled it back.
 */
static int require_tables(struct krc_store *store, unsigned how, krc_error *error)
{
    sqlite3_int64 version;
    KRC_TRY(krc_store_query_number(store, "PRAGMA user_version", &version, error));
    store->version = (int)version;
    if (version == 0)
        return fail_none(store, error);
    KRC_TRY(krc_store_require_tables(store, error));
    return how & TRUSTS_TABLES ? KRC_OK : check_tables(store, error);
}

static int connect_in(struct krc_store *store, enum krc_store_mode mode, krc_error *error)
{
    char *name = plain_name(store->path);
    if (name == NULL)
        return krc_fail_nomem(error, strlen(store->path));
    int rc = mode == KRC_STORE_READ_ONLY ? connect_to_read(store, name, error)
                                         : connect_to_write(store, name, mode, error);
    free(name);
    return rc;
}

int krc_store_connect_to_read(struct krc_store *store, krc_error *error)
{
    return connect_in(store, KRC_STORE_READ_ONLY, error);
}

static int open_file(struct krc_store *store, enum krc_store_mode mode, unsigned how,
                     krc_error *error)
{
    KRC_TRY(krc_store_require_sqlite(error));
    int there = krc_store_check_file(store->path, error);
    if (there < 0)
        return there;
    if (!there && mode != KRC_STORE_CREATE && mode != KRC_STORE_CREATE_FOR_RECORDS)
        return fail_none(store, error);
    bool had_log = krc_store_has_wal(store->path);
    int rc = connect_in(store, mode, error);
    if (rc == KRC_OK)
        rc = require_tables(store, how, error);
    if (rc == KRC_OK && (how & UPGRADES))
        rc = krc_store_upgrade(store, error);
    /* Keep SQLite from checkpointing the write-ahead log into the rejected file when it is
     * closed. */
    if (rc < 0 && had_log && store->db != NULL)
        sqlite3_db_config(store->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    return rc;
}

static int open_store(struct krc_store **store, const char *path, enum krc_store_mode mode,
                      unsigned how, const struct krc_interrupt *interrupt, krc_error *error)
{
    *store = NULL;
    if (path[0] == '\0')
        return krc_fail(error, KRC_E_INVALID, "the name of the offset store is empty");
    struct krc_store *s = calloc(1, sizeof *s);
    if (s == NULL || (s->path = strdup(path)) == NULL) {
        free(s);
        return krc_fail_nomem(error, strlen(path));
    }
    s->interrupt = interrupt;
    int rc = open_file(s, mode, how, error);
    if (rc < 0)
        krc_store_close(s);
    else
        *store = s;
    return rc;
}

int krc_store_open(struct krc_store **store, const char *path, enum krc_store_mode mode,
                   krc_error *error)
{
    return krc_store_open_until(store, path, mode, NULL, error);
}

int krc_store_open_until(struct krc_store **store, const char *path, enum krc_store_mode mode,
                         const struct krc_interrupt *interrupt, krc_error *error)
{
    return open_store(store, path, mode, mode != KRC_STORE_READ_ONLY ? UPGRADES : 0, interrupt,
                      error);
}

int krc_store_open_as_it_is(struct krc_store **store, const char *path, enum krc_store_mode mode,
                            const struct krc_interrupt *interrupt, krc_error *error)
{
    return open_store(store, path, mode, 0, interrupt, error);
}

int krc_store_open_again(struct krc_store **store, const char *path, enum krc_store_mode mode,
                         const struct krc_interrupt *interrupt, krc_error *error)
{
    unsigned how = TRUSTS_TABLES | (mode != KRC_STORE_READ_ONLY ? UPGRADES : 0);
    return open_store(store, path, mode, how, interrupt, error);
}

bool krc_store_was_upgraded(const struct krc_store *store, char note[KRC_UPGRADE_NOTE_MAX])
{
    if (store->upgraded_from > 0)
        snprintf(
            note, KRC_UPGRADE_NOTE_MAX,
            "upgraded the offset store %.300s from version %d to %d: all offsets are kept, but "
            "the krc that wrote it can no longer open it",
            store->path, store->upgraded_from, store->version);
    return store->upgraded_from > 0;
}

void krc_store_close(struct krc_store *store)
{
    if (store == NULL)
        return;
    for (int i = 0; i < KRC_STATEMENTS; i++)
        sqlite3_finalize(store->statements[i]);
    for (int i = 0; i < KRC_SNAPSHOT_TABLES; i++)
        for (int verb = 0; verb < KRC_SNAPSHOT_VERBS; verb++)
            sqlite3_finalize(store->snapshot_statements[i].by_verb[verb]);
    if (!store->is_borrowed)
        sqlite3_close(store->db);
    krc_buffer_free(&store->text);
    free(store->path);
    free(store);
}

struct sqlite3 *krc_store_connection(struct krc_store *store)
{
    return store->db;
}

/* ---- Transactions -------------------------------------------------------------------------- */

/* SQLite can roll back a transaction without an error: if it runs out of memory while it undoes an
 * outdated statement, it runs that statement again, and would commit it alone. */
static int refuse_commit(void *unused)
{
    (void)unused;
    return 1;
}

/* The hooks of a borrowed connection are the application's. */
static void set_commit_hook(struct krc_store *store, int (*hook)(void *))
{
    if (!store->is_borrowed)
        sqlite3_commit_hook(store->db, hook, NULL);
}

/*
 * Inside the application's transaction krc uses a savepoint: after an error only krc's changes are
 * rolled back.
 */
int krc_store_begin(struct krc_store *store, krc_error *error)
{
    bool is_open = !sqlite3_get_autocommit(store->db);
    if (is_open && !store->is_borrowed)
        return krc_fail(error, KRC_E_STATE, "the offset store %s already has an open transaction",
                        store->path);
    store->nested = is_open;
    store->host_rowid = sqlite3_last_insert_rowid(store->db);
    KRC_TRY(krc_store_execute(store, is_open ? "SAVEPOINT krc_store" : "BEGIN IMMEDIATE",
                              "begin a transaction", error));
    set_commit_hook(store, refuse_commit);
    return KRC_OK;
}

int krc_store_commit(struct krc_store *store, krc_error *error)
{
    set_commit_hook(store, NULL);
    if (sqlite3_get_autocommit(store->db))
        return krc_fail(error, KRC_E_STATE, "the offset store %s has no open transaction",
                        store->path);
    KRC_ASSERT(!store->nested || store->is_borrowed);
    int rc =
        krc_store_execute(store, store->nested ? "RELEASE krc_store" : "COMMIT", "commit", error);
    KRC_ASSERT(rc < 0 || krc_store_in_transaction(store) == store->nested);
    store->is_in_doubt |= rc < 0;
    return rc;
}

bool krc_store_in_transaction(const struct krc_store *store)
{
    return !sqlite3_get_autocommit(store->db);
}

const char *krc_store_path(const struct krc_store *store)
{
    return store->path;
}

bool krc_store_is_borrowed(const struct krc_store *store)
{
    return store->is_borrowed;
}

bool krc_store_is_in_doubt(const struct krc_store *store)
{
    return store->is_in_doubt;
}

/* SQLite may already have rolled back, for example after a full disk. */
void krc_store_rollback(struct krc_store *store)
{
    const char *sql = store->nested ? "ROLLBACK TO krc_store; RELEASE krc_store" : "ROLLBACK";
    set_commit_hook(store, NULL);
    if (!sqlite3_get_autocommit(store->db))
        sqlite3_exec(store->db, sql, NULL, NULL, NULL);
}

int krc_store_end(struct krc_store *store, int rc, krc_error *error)
{
    if (rc >= 0)
        rc = krc_store_commit(store, error);
    if (rc < 0)
        krc_store_rollback(store);
    store->written_version = krc_store_data_version(store);
    sqlite3_set_last_insert_rowid(store->db, store->host_rowid);
    return rc;
}

/* Does nothing if the last process closed the store normally. */
int krc_store_flush(struct krc_store *store, krc_error *error)
{
    return krc_store_execute(store, "PRAGMA wal_checkpoint(PASSIVE)", "flush commits", error);
}
