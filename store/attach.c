/* Keeps the store's tables in an application's own database. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "store/dumped.h"
#include "store/host.h"
#include "store/private.h"
#include "store/store.h"

static char *name_of(sqlite3 *db)
{
    const char *file = sqlite3_db_filename(db, "main");
    return strdup(file == NULL || file[0] == '\0' ? "in memory" : file);
}

/* Refuses to attach one of krc's own store files: other readers use its unprefixed tables. */
static int refuse_own(struct krc_store *store, krc_error *error)
{
    sqlite3_int64 application;
    KRC_TRY(krc_store_query_number(store, "PRAGMA main.application_id", &application, error));
    if (application != KRC_STORE_APPLICATION_ID)
        return KRC_OK;
    return krc_fail(
        error, KRC_E_STORE,
        "%s is a krc offset store, not an application's database; set offset.store.file to use it",
        store->path);
}

/* Reads the schema version of krc's tables, which is 0 if the database does not have them. */
static int read_version(struct krc_store *store, sqlite3_int64 *version, krc_error *error)
{
    KRC_TRY(krc_store_query_number(store, "SELECT 1 FROM main.sqlite_schema WHERE name = '@schema'",
                                   version, error));
    return *version == 0
               ? KRC_OK
               : krc_store_query_number(store, "SELECT version FROM @schema", version, error);
}

/* Upgrades from version 1, in the open transaction. */
static int upgrade(struct krc_store *store, krc_error *error)
{
    char update[80];
    snprintf(update, sizeof update, "UPDATE @schema SET version = %d", KRC_STORE_SCHEMA_VERSION);
    KRC_TRY(krc_store_create(store, krc_store_schema_2, "upgrade the tables", error));
    store->upgraded_from = 1;
    return krc_store_execute(store, update, "upgrade the tables", error);
}

static int check_version(struct krc_store *store, sqlite3_int64 version, krc_error *error)
{
    if (version == KRC_STORE_SCHEMA_VERSION)
        return KRC_OK;
    return krc_fail(
        error, KRC_E_STORE,
        "the offset tables in %s have version %lld, this krc supports up to %d; use a newer krc",
        store->path, (long long)version, KRC_STORE_SCHEMA_VERSION);
}

/* Creates or upgrades the tables, unless another connection has done so in the meantime. */
static int make_in_transaction(struct krc_store *store, krc_error *error)
{
    static const char doing[] = "create the tables";
    char insert[80];
    sqlite3_int64 version;
    KRC_TRY(read_version(store, &version, error));
    if (version == 1)
        return upgrade(store, error);
    if (version != 0)
        return check_version(store, version, error);
    snprintf(insert, sizeof insert, "INSERT INTO @schema VALUES (%d)", KRC_STORE_SCHEMA_VERSION);
    KRC_TRY(krc_store_create(store, krc_store_schema, doing, error));
    KRC_TRY(krc_store_create(store, krc_store_schema_2, doing, error));
    KRC_TRY(krc_store_create(store, krc_store_version_schema, doing, error));
    return krc_store_execute(store, insert, doing, error);
}

static int make(struct krc_store *store, krc_error *error)
{
    KRC_TRY(krc_store_begin(store, error));
    return krc_store_end(store, make_in_transaction(store, error), error);
}

/* Refuses an open transaction: the application could roll it back, and the tables with it. */
static int require_tables(struct krc_store *store, krc_error *error)
{
    sqlite3_int64 version;
    if (!sqlite3_get_autocommit(store->db))
        return krc_fail(error, KRC_E_STATE,
                        "cannot attach to %s inside a transaction; end it first", store->path);
    KRC_TRY(refuse_own(store, error));
    KRC_TRY(read_version(store, &version, error));
    store->version = (int)version;
    if (version == 1 || version == KRC_STORE_SCHEMA_VERSION)
        KRC_TRY(krc_store_require_tables(store, error));
    store->version = KRC_STORE_SCHEMA_VERSION;
    return version <= 1 ? make(store, error) : check_version(store, version, error);
}

/*
 * Checks that the application and krc use the same copy of SQLite.  Opening a connection
 * initialises SQLite.  So if krc's SQLite is not initialised, the connection is from another copy
 * of SQLite, and the first call with it would crash.  sqlite3_config detects this, because it fails
 * after the initialisation.  It is tried second, because SQLite logs that failure.
 */
static int require_same_sqlite(krc_error *error)
{
    sqlite3_mem_methods unused;
    if (sqlite3_memory_used() > 0 || sqlite3_config(SQLITE_CONFIG_GETMALLOC, &unused) != SQLITE_OK)
        return KRC_OK;
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot attach the database: it was opened by another copy of SQLite than the "
                    "one that krc uses; link libkrc.a together with your copy, or use the system's "
                    "libsqlite3");
}

int krc_store_attach(struct krc_store **store, struct sqlite3 *db, krc_error *error)
{
    *store = NULL;
    KRC_TRY(require_same_sqlite(error)); /* first, because the next call initialises SQLite */
    KRC_TRY(krc_store_require_sqlite(error));
    struct krc_store *s = calloc(1, sizeof *s);
    if (s == NULL || (s->path = name_of(db)) == NULL) {
        free(s);
        return krc_fail_nomem(error, sizeof *s);
    }
    s->db = db;
    s->attached = s->is_borrowed = true;
    int rc = require_tables(s, error);
    if (rc < 0)
        krc_store_close(s);
    else
        *store = s;
    return rc;
}

/* ---- From outside the application ------------------------------------------------------------ */

static int connect_as_guest(struct krc_store *store, krc_error *error)
{
    bool had_log = krc_store_has_wal(store->path);
    int rc = krc_store_connect_to_read(store, error);
    if (had_log && store->db != NULL)
        sqlite3_db_config(store->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    return rc;
}

bool krc_file_has_checkpoints(const char *path)
{
    krc_error ignored;
    struct krc_store *s = krc_store_is_foreign(path) ? calloc(1, sizeof *s) : NULL;
    if (s == NULL)
        return false;
    s->attached = true;
    bool has_table =
        (s->path = strdup(path)) != NULL && connect_as_guest(s, &ignored) >= 0 &&
        sqlite3_exec(s->db, "SELECT 1 FROM krc_checkpoints LIMIT 0", NULL, NULL, NULL) == SQLITE_OK;
    krc_store_close(s);
    return has_table;
}

/*
 * Connects to an application's database, without changing its header or journal mode.  Returns 1,
 * or 0 if the database lacks krc's tables and `adds_tables` is false.
 */
static int connect_application(struct krc_store *store, enum krc_store_mode mode, bool adds_tables,
                               krc_error *error)
{
    sqlite3_int64 version;
    KRC_TRY(connect_as_guest(store, error));
    KRC_TRY(read_version(store, &version, error));
    if (version == 0 && !adds_tables)
        return 0;
    if (version == 0)
        /* Avoid STRICT tables, because the application's SQLite may be too old for them. */
        store->typing = KRC_TYPES_CHECKED;
    store->version = (int)version;
    if (mode != KRC_STORE_READ_ONLY)
        KRC_TRY(krc_store_execute(store, "PRAGMA query_only = OFF; PRAGMA synchronous = FULL",
                                  "begin a transaction", error));
    bool keeps_version = mode == KRC_STORE_READ_ONLY && version == 1;
    KRC_TRY(keeps_version ? krc_store_require_tables(store, error) : require_tables(store, error));
    return 1;
}

static int open_application(struct krc_store **store, const char *path, enum krc_store_mode mode,
                            bool adds_tables, const struct krc_interrupt *interrupt,
                            krc_error *error)
{
    struct krc_store *s = calloc(1, sizeof *s);
    if (s == NULL || (s->path = strdup(path)) == NULL) {
        free(s);
        return krc_fail_nomem(error, sizeof *s);
    }
    s->attached = true;
    s->interrupt = interrupt;
    int rc = connect_application(s, mode, adds_tables, error);
    if (rc <= 0)
        krc_store_close(s);
    else
        *store = s;
    return rc;
}

int krc_store_open_offsets(struct krc_store **store, const char *path, enum krc_store_mode mode,
                           const struct krc_interrupt *interrupt, krc_error *error)
{
    int rc = krc_store_open_until(store, path, mode, interrupt, error);
    if (rc != KRC_E_STORE || !krc_store_is_foreign(path))
        return rc;
    KRC_TRY(rc = open_application(store, path, mode, false, interrupt, error));
    if (rc == 1)
        return KRC_OK;
    KRC_TRY(krc_store_refuse_dumped(path, error));
    return krc_fail(
        error, KRC_E_STORE,
        "%s is not a krc offset store (a SQLite file of another program); left "
        "unchanged; if it is your application's database, krc offsets import or migrate "
        "with --add-tables (offset.store.add.tables=true) creates krc's tables in it",
        path);
}

int krc_store_open_adding_tables(struct krc_store **store, const char *path,
                                 enum krc_store_mode mode, const struct krc_interrupt *interrupt,
                                 krc_error *error)
{
    struct stat file;
    *store = NULL;
    KRC_TRY(krc_store_require_sqlite(error));
    if (stat(path, &file) < 0)
        return krc_fail(error, KRC_E_STORE,
                        "cannot add tables to %s: %s; create the application's database first",
                        path, strerror(errno));
    if (!S_ISREG(file.st_mode) || (file.st_size > 0 && !krc_store_is_foreign(path)))
        return krc_store_open_until(store, path, mode, interrupt, error);
    int rc = open_application(store, path, mode, mode == KRC_STORE_CREATE, interrupt, error);
    KRC_TRY(rc);
    return rc == 1 ? KRC_OK : krc_fail(error, KRC_E_NOT_FOUND, "%s has no offsets yet", path);
}
