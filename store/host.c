/* Inspects the application's open transaction. */
#include "store/host.h"

#include <stdio.h>
#include <string.h>

#include "store/private.h"

/* The data version cannot change while the connection has the write lock, not even by ROLLBACK TO. */
bool krc_store_shows_durable(const struct krc_store *store)
{
    return sqlite3_get_autocommit(store->db) || !store->nested ||
           krc_store_data_version(store) != store->written_version;
}

bool krc_store_is_deferred(const struct krc_store *store)
{
    return !sqlite3_get_autocommit(store->db) &&
           sqlite3_txn_state(store->db, "main") == SQLITE_TXN_NONE;
}

/* Returns whether a database's setting is one of `values`; false also if it cannot be read. */
static bool has_setting(sqlite3 *db, const char *schema, const char *pragma, const char *values)
{
    sqlite3_stmt *query = NULL;
    const char *value = NULL;
    char *sql = sqlite3_mprintf("PRAGMA \"%w\".%s", schema, pragma);
    if (sql != NULL && sqlite3_prepare_v2(db, sql, -1, &query, NULL) == SQLITE_OK &&
        sqlite3_step(query) == SQLITE_ROW)
        value = (const char *)sqlite3_column_text(query, 0);
    bool is_listed = value != NULL && strstr(values, value) != NULL;
    sqlite3_finalize(query);
    sqlite3_free(sql);
    return is_listed;
}

/* SQLite joins only the commits of files that have a rollback journal, and that it syncs. */
static bool commits_alone(sqlite3 *db, const char *schema)
{
    return has_setting(db, schema, "journal_mode", "wal memory off") ||
           has_setting(db, schema, "synchronous", "0");
}

static bool is_second_file(sqlite3 *db, const char *schema)
{
    if (schema == NULL || strcmp(schema, "main") == 0)
        return false;
    const char *file = sqlite3_db_filename(db, schema);
    return file != NULL && file[0] != '\0' && sqlite3_txn_state(db, schema) == SQLITE_TXN_WRITE &&
           (commits_alone(db, "main") || commits_alone(db, schema));
}

int krc_store_find_second_file(struct krc_store *store, char *name, size_t size, krc_error *error)
{
    sqlite3_stmt *list = NULL;
    bool is_found = false;
    if (sqlite3_get_autocommit(store->db) ||
        sqlite3_txn_state(store->db, "main") == SQLITE_TXN_WRITE ||
        sqlite3_prepare_v2(store->db, "PRAGMA database_list", -1, &list, NULL) != SQLITE_OK)
        return 0;
    while (!is_found && sqlite3_step(list) == SQLITE_ROW)
        is_found = is_second_file(store->db, (const char *)sqlite3_column_text(list, 1));
    if (is_found)
        snprintf(name, size, "%s", (const char *)sqlite3_column_text(list, 1));
    sqlite3_finalize(list);
    if (sqlite3_get_autocommit(store->db))
        return krc_fail(error, KRC_E_STORE,
                        "SQLite has rolled back the transaction in %s: call krc_rollback",
                        store->path);
    return is_found;
}
