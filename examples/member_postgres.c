/*
 * Members of a group count each record exactly once in PostgreSQL, also across its restarts.  totals.h
 * has the handler, and saver/saver.h the loop.
 *
 *     member_postgres TOPIC postgresql://HOST/DB bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...
 */
#include "totals.h"

int main(int argc, char **argv)
{
    const char *const own[] = {NULL};
    int status = 1;
    if (argc < 3) {
        fprintf(stderr, "usage: %s TOPIC DATABASE_URL NAME=VALUE...\n", argv[0]);
        return 2;
    }
    PGconn *db = PQsetdbLogin(NULL, NULL, NULL, NULL, argv[2], NULL, NULL);
    if (PQstatus(db) == CONNECTION_OK)
        status = count_records(db, argv[1], own, argv + 3);
    else
        fputs(PQerrorMessage(db), stderr);
    PQfinish(db);
    return status;
}
