/* Recognises a store that went through .dump, which keeps the tables but not the file's header. */
#include "store/dumped.h"

#include <stdlib.h>

#include "store/private.h"

/* Each version has added a table. */
static const char version_query[] =
    "SELECT 1 + sum(name = 'epochs') + sum(name = 'file_schemas') FROM sqlite_schema"
    " WHERE EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'histories'"
    " AND sql LIKE '%from_offset%to_offset%delivered%')";

/* Returns 0 if the file has no store's tables, or cannot be read. */
static int version_of_tables(const char *uri)
{
    enum { FLAGS = SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_PRIVATECACHE };
    sqlite3 *db = NULL;
    sqlite3_stmt *query = NULL;
    int version = 0;
    if (sqlite3_open_v2(uri, &db, FLAGS, NULL) == SQLITE_OK &&
        krc_store_distrust(db) == SQLITE_OK &&
        sqlite3_prepare_v2(db, version_query, -1, &query, NULL) == SQLITE_OK &&
        sqlite3_step(query) == SQLITE_ROW)
        version = sqlite3_column_int(query, 0);
    sqlite3_finalize(query);
    sqlite3_close(db);
    return version;
}

int krc_store_refuse_dumped(const char *path, krc_error *error)
{
    char *uri = krc_store_immutable_uri(path);
    int version = uri != NULL ? version_of_tables(uri) : 0;
    free(uri);
    if (version == 0)
        return KRC_OK;
    return krc_fail(
        error, KRC_E_STORE,
        "%s has the tables of a krc offset store but not its header, which .dump leaves "
        "out; left unchanged; to repair it, run: sqlite3 FILE \"PRAGMA application_id = "
        "%d; PRAGMA user_version = %d\"",
        path, KRC_STORE_APPLICATION_ID, version);
}
