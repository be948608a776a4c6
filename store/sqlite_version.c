/* Checks the version of SQLite, initialises it, and handles the differences between versions. */
#include "store/private.h"

#define LEAST_VERSION 3034000

#if SQLITE_VERSION_NUMBER < LEAST_VERSION
#error "krc needs SQLite 3.34 or later"
#endif

/* A build with SQLITE_OMIT_AUTOINIT leaves this to its users.  Further calls do nothing. */
static int initialise(krc_error *error)
{
    int rc = sqlite3_initialize();
    if (rc == SQLITE_OK)
        return KRC_OK;
    return krc_fail(error, rc == SQLITE_NOMEM ? KRC_E_NOMEM : KRC_E_STORE,
                    "cannot initialise SQLite: %s", sqlite3_errstr(rc));
}

int krc_store_require_sqlite(krc_error *error)
{
    int version = sqlite3_libversion_number();
    if (version >= LEAST_VERSION)
        return initialise(error);
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "an offset store needs SQLite 3.34 or later, but this process has loaded "
                    "%d.%d: install a newer libsqlite3",
                    version / 1000000, version / 1000 % 1000);
}

bool krc_sqlite_has_strict(void)
{
    return sqlite3_libversion_number() >= 3037000;
}

/*
 * Replaces SQLite's automatic checkpoint, which does not lock out writers.  Before 3.51.3, a commit
 * that restarts the log just as such a checkpoint begins can make later commits get lost ("the
 * WAL-reset bug" in https://sqlite.org/wal.html).  So a second connection holds the write lock.
 * SQLITE_CHECKPOINT_FULL would not do: it waits for readers, and continues without the lock if it
 * is taken.  If anything fails, the next commit tries again.
 */
static int checkpoint(void *arg, sqlite3 *db, const char *name, int pages)
{
    enum { CHECKPOINT_PAGES = 1000 }; /* SQLite's default */
    sqlite3 *lock = NULL;
    (void)arg;
    if (pages >= CHECKPOINT_PAGES &&
        sqlite3_open_v2(sqlite3_db_filename(db, name), &lock,
                        SQLITE_OPEN_READWRITE | SQLITE_OPEN_PRIVATECACHE, NULL) == SQLITE_OK &&
        sqlite3_exec(lock, "BEGIN IMMEDIATE", NULL, NULL, NULL) == SQLITE_OK)
        sqlite3_wal_checkpoint(db, name);
    sqlite3_close(lock);
    return SQLITE_OK;
}

void krc_store_guard_checkpoints(sqlite3 *db)
{
    sqlite3_wal_hook(db, checkpoint, NULL);
}
