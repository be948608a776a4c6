/*
 * Members of a group count each record exactly once, in a SQLite database that they share.  totals.h
 * has the loop, which stores the results of krc_checkpoint, and continues with krc_seek_checkpoint.
 *
 *     member_database TOPIC totals.db bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...
 */
#include <sqlite3.h>

#include "totals.h"

static sqlite3 *db;

static int execute(const char *sql, int count, const char *const *values, struct row *row,
                   krc_error *error)
{
    sqlite3_stmt *statement;
    int rc = sqlite3_prepare_v2(db, sql, -1, &statement, NULL);
    for (int i = 0; rc == SQLITE_OK && i < count; i++)
        rc = sqlite3_bind_text(statement, i + 1, values[i], -1, SQLITE_STATIC);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(statement);
    if (rc == SQLITE_ROW && row != NULL && sqlite3_column_text(statement, 1) != NULL) {
        row->checkpoint.next_offset = sqlite3_column_int64(statement, 0);
        snprintf(row->checkpoint.text, sizeof row->checkpoint.text, "%s",
                 (const char *)sqlite3_column_text(statement, 1));
        row->token = sqlite3_column_int64(statement, 2);
        rc = 1;
    } else if (rc == SQLITE_DONE) {
        rc = row != NULL ? 0 : sqlite3_changes(db);
    } else {
        rc = fail(error, rc == SQLITE_BUSY ? IN_DOUBT : KRC_E_STORE, sqlite3_errmsg(db));
    }
    sqlite3_finalize(statement);
    return rc;
}

int main(int argc, char **argv)
{
    /* If records are lost, a person must decide.  auto.offset.reset=nearest records that, and goes on. */
    const char *const own[] = {"heartbeat.thread=true", "auto.offset.reset=none",
                               "truncation.reset=nearest", NULL};
    int status = 1;
    if (argc < 3) {
        fprintf(stderr, "usage: %s TOPIC DATABASE NAME=VALUE...\n", argv[0]);
        return 2;
    }
    if (sqlite3_open(argv[2], &db) == SQLITE_OK && sqlite3_busy_timeout(db, 5000) == SQLITE_OK)
        status = count_records(argv[1], own, argv + 3);
    else
        fprintf(stderr, "%s: %s\n", argv[2], sqlite3_errmsg(db));
    sqlite3_close(db);
    return status;
}
