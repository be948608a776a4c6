/*
 * Runs SQL in a store, and converts SQLite's errors.
 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/private.h"
#include "store/store.h"

/*
 * Reports an I/O error.  SQLite returns SQLITE_FULL only for a write with ENOSPC, and does not
 * always keep errno.
 */
static int fail_io(struct krc_store *store, krc_error *error, const char *doing)
{
    int number = sqlite3_system_errno(store->db);
    if (number == 0 && (errno == ENOSPC || errno == EDQUOT || errno == EFBIG))
        number = errno;
    if (number == ENOSPC || number == EDQUOT || number == EFBIG)
        return krc_fail(error, KRC_E_NO_SPACE,
                        "cannot %s in the offset store %s: %s; free some disk space and try again",
                        doing, store->path, strerror(number));
    /* An earlier check has shown that the directory exists.  So SQLite has failed to create a file,
     * and errno comes from its later attempt to read the file. */
    if ((sqlite3_errcode(store->db) & 0xff) == SQLITE_CANTOPEN && number == ENOENT)
        return krc_fail(error, KRC_E_IO,
                        "cannot %s in the offset store %s: cannot create a file next to it; check "
                        "the free disk space and the permissions of the directory",
                        doing, store->path);
    errno = number;
    if (number != 0)
        return krc_fail_errno(error, "cannot %s in the offset store %s", doing, store->path);
    return krc_fail(error, KRC_E_IO, "cannot %s in the offset store %s: %s", doing, store->path,
                    sqlite3_errmsg(store->db));
}

/* SQLite's own check also reports a page for which it had no memory. */
static bool lacked_memory(const char *finding)
{
    static const char label[] = "unable to get the page. error code=";
    const char *at = finding == NULL ? NULL : strstr(finding, label);
    return at != NULL && strtol(at + strlen(label), NULL, 10) == SQLITE_NOMEM;
}

int krc_store_fail_damaged(struct krc_store *store, krc_error *error, const char *finding)
{
    if (lacked_memory(finding))
        return krc_fail(error, KRC_E_NOMEM, "out of memory: cannot check the offset store %s",
                        store->path);
    const char *newline = finding == NULL ? NULL : strrchr(finding, '\n');
    return krc_fail(error, KRC_E_STORE,
                    "the offset store %s is damaged (%s); restore it from a backup, or recover "
                    "data with \"sqlite3 FILE .recover\"",
                    store->path, newline == NULL ? finding : newline + 1);
}

/* To an old SQLite, a STRICT table looks like a damaged schema. */
static int fail_unreadable(struct krc_store *store, krc_error *error)
{
    const char *finding = sqlite3_errmsg(store->db);
    if (krc_sqlite_has_strict() || strstr(finding, "STRICT") == NULL)
        return krc_store_fail_damaged(store, error, finding);
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot open %s: its STRICT tables need SQLite 3.37 or later, but this process "
                    "has loaded %s; the file is unchanged; use a newer libsqlite3, or krc's static "
                    "command or wheel, which have their own",
                    store->path, sqlite3_libversion());
}

/* Only SQLite's message tells an unfinished statement from a lock. */
static int fail_busy(const struct krc_store *store, krc_error *error, const char *doing)
{
    if (!store->is_borrowed)
        return krc_fail(
            error, KRC_E_BUSY,
            "cannot %s in the offset store %s: locked by another process for %d s; try again",
            doing, store->path, store->waited_ms / 1000);
    return krc_fail(
        error, KRC_E_BUSY, "cannot %s in the offset store %s: %s", doing, store->path,
        strstr(sqlite3_errmsg(store->db), "statements in progress") != NULL
            ? "a statement that writes, such as INSERT ... RETURNING, is unfinished on the "
              "attached connection; call sqlite3_reset on it first"
            : "locked by another connection; try again");
}

int krc_store_fail(struct krc_store *store, krc_error *error, const char *doing)
{
    if (!store->is_borrowed && sqlite3_extended_errcode(store->db) == SQLITE_CONSTRAINT_COMMITHOOK)
        return krc_fail(error, KRC_E_STORE,
                        "cannot %s in the offset store %s: SQLite has rolled back the transaction, "
                        "because it ran out of memory or the disk failed",
                        doing, store->path);
    switch (sqlite3_errcode(store->db) & 0xff) {
    case SQLITE_NOMEM:
        return krc_fail(error, KRC_E_NOMEM, "out of memory: cannot %s in the offset store %s",
                        doing, store->path);
    case SQLITE_FULL:
        return krc_fail(
            error, KRC_E_NO_SPACE,
            "cannot %s in the offset store %s: the disk is full; free some space and try again",
            doing, store->path);
    case SQLITE_TOOBIG:
        return krc_fail(error, KRC_E_TOO_LARGE,
                        "cannot %s in the offset store %s: the value is too large for SQLite",
                        doing, store->path);
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
        return fail_busy(store, error, doing);
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
        return fail_unreadable(store, error);
    case SQLITE_IOERR:
    case SQLITE_CANTOPEN:
        return fail_io(store, error, doing);
    case SQLITE_READONLY:
    case SQLITE_PERM:
    case SQLITE_AUTH:
        return krc_fail(error, KRC_E_IO,
                        "cannot %s in the offset store %s: no write permission; check the file and "
                        "its directory",
                        doing, store->path);
    default:
        return krc_fail(error, KRC_E_STORE, "cannot %s in the offset store %s: %s", doing,
                        store->path, sqlite3_errmsg(store->db));
    }
}

bool krc_store_may_recover(const struct krc_store *store, int rc)
{
    int cause = sqlite3_errcode(store->db) & 0xff;
    if (rc == KRC_E_BUSY || !store->is_borrowed)
        return rc == KRC_E_BUSY;
    if (rc == KRC_E_STORE)
        return cause == SQLITE_INTERRUPT || cause == SQLITE_ABORT || cause == SQLITE_PROTOCOL ||
               cause == SQLITE_SCHEMA;
    return rc == KRC_E_IO || rc == KRC_E_NO_SPACE || rc == KRC_E_NOMEM;
}

struct krc_sql krc_store_sql(const struct krc_store *store, const char *sql)
{
    struct krc_sql named;
    const char *prefix = store->attached ? "krc_" : "";
    char *to = named.text;
    assert(strlen(sql) < sizeof named.text - 256); /* room for all prefixes */
    for (; *sql != '\0'; sql++)
        if (*sql == '@')
            to = stpcpy(to, prefix);
        else
            *to++ = *sql;
    *to = '\0';
    return named;
}

int krc_store_execute(struct krc_store *store, const char *sql, const char *doing, krc_error *error)
{
    if (sqlite3_exec(store->db, krc_store_sql(store, sql).text, NULL, NULL, NULL) != SQLITE_OK)
        return krc_store_fail(store, error, doing);
    return KRC_OK;
}

int krc_store_query_number(struct krc_store *store, const char *sql, sqlite3_int64 *number,
                           krc_error *error)
{
    sqlite3_stmt *statement = NULL;
    int rc = sqlite3_prepare_v2(store->db, krc_store_sql(store, sql).text, -1, &statement, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(statement);
    *number = rc == SQLITE_ROW ? sqlite3_column_int64(statement, 0) : 0;
    int failed = rc != SQLITE_ROW && rc != SQLITE_DONE ? krc_store_fail(store, error, "read") : 0;
    sqlite3_finalize(statement);
    return failed;
}

int krc_store_refuse_found(struct krc_store *store, const char *sql, krc_store_refuse_fn *refuse,
                           krc_error *error)
{
    sqlite3_stmt *statement = NULL;
    int rc = sqlite3_prepare_v2(store->db, krc_store_sql(store, sql).text, -1, &statement, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(statement);
    int failed = KRC_OK;
    if (rc == SQLITE_ROW)
        failed = refuse(store, error, (const char *)sqlite3_column_text(statement, 0));
    else if (rc != SQLITE_DONE)
        failed = krc_store_fail(store, error, "read");
    sqlite3_finalize(statement);
    return failed;
}

/* SQLite takes no locks on a file that is opened with this URI, so use it only for a file that
 * nobody writes to. */
char *krc_store_immutable_uri(const char *name)
{
    static const char parameters[] = "?immutable=1";
    char *uri = malloc(3 * strlen(name) + sizeof "file:" + sizeof parameters);
    if (uri == NULL)
        return NULL;
    char *p = stpcpy(uri, "file:");
    for (; *name != '\0'; name++)
        p += sprintf(p, strchr("?#%", *name) != NULL ? "%%%02X" : "%c", (unsigned char)*name);
    memcpy(p, parameters, sizeof parameters);
    return uri;
}

/* The file may come from somebody else, so its triggers and checks may call only functions without
 * side effects.  Its views could have endless rows, and its virtual tables nest without end. */
int krc_store_distrust(sqlite3 *db)
{
    /* These virtual tables stay enabled, because a user's triggers may read record headers with
     * them. */
    static const char *for_headers[] = {"json_each", "json_tree", NULL};
    int rc = sqlite3_db_config(db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_VIEW, 0, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_drop_modules(db, for_headers);
    return rc == SQLITE_OK ? sqlite3_db_config(db, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL) : rc;
}
