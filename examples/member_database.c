/*
 * Members of a group count each record exactly once, in a SQLite database that they share.  totals.h
 * has the handler, and saver/saver.h the loop.
 *
 *     member_database TOPIC totals.db bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...
 */
#define SAVER_SQLITE
#include "totals.h"

int main(int argc, char **argv)
{
    /* If records are lost, a person must decide.  auto.offset.reset=nearest records that, and goes on. */
    const char *const own[] = {"auto.offset.reset=none", NULL};
    sqlite3 *db;
    int status = 1;
    if (argc < 3) {
        fprintf(stderr, "usage: %s TOPIC DATABASE NAME=VALUE...\n", argv[0]);
        return 2;
    }
    if (sqlite3_open(argv[2], &db) == SQLITE_OK && sqlite3_busy_timeout(db, 5000) == SQLITE_OK)
        status = count_records(db, argv[1], own, argv + 3);
    else
        fprintf(stderr, "%s: %s\n", argv[2], sqlite3_errmsg(db));
    sqlite3_close(db);
    return status;
}
