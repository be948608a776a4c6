/*
 * Members of a group count each record exactly once in PostgreSQL, also across its restarts.  totals.h
 * has the loop, which stores the results of krc_checkpoint, and continues with krc_seek_checkpoint.
 *
 *     member_postgres TOPIC postgresql://HOST/DB bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...
 */
#include <libpq-fe.h>

#include "totals.h"

static PGconn *db;

/* Class 40 has deadlocks and serialization failures.  The other codes mean that two members have
 * created a table at once. */
static bool may_pass(const PGresult *result)
{
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    return PQstatus(db) != CONNECTION_OK ||
           (state != NULL && (strncmp(state, "40", 2) == 0 || strstr("23505 42P07 42710", state)));
}

static int execute(const char *sql, int count, const char *const *values, struct row *row,
                   krc_error *error)
{
    int rc;
    if (PQstatus(db) !=
        CONNECTION_OK) /* the last statement has failed, so no transaction goes on */
        PQreset(db);
    PGresult *result = PQexecParams(db, sql, count, NULL, values, NULL, NULL, 0);
    ExecStatusType status = PQresultStatus(result);
    if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK)
        rc = (int)strtol(PQcmdTuples(result), NULL, 10);
    else
        rc = fail(error, may_pass(result) ? IN_DOUBT : KRC_E_STORE, PQerrorMessage(db));
    if (rc > 0 && row != NULL) {
        row->checkpoint.next_offset = strtoll(PQgetvalue(result, 0, 0), NULL, 10);
        snprintf(row->checkpoint.text, sizeof row->checkpoint.text, "%s", PQgetvalue(result, 0, 1));
        row->token = strtoll(PQgetvalue(result, 0, 2), NULL, 10);
    }
    PQclear(result);
    return rc;
}

int main(int argc, char **argv)
{
    const char *const own[] = {"heartbeat.thread=true", "truncation.reset=nearest", NULL};
    int status = 1;
    if (argc < 3) {
        fprintf(stderr, "usage: %s TOPIC DATABASE_URL NAME=VALUE...\n", argv[0]);
        return 2;
    }
    /* A member that freezes before its COMMIT must not keep its rows locked. */
    const char *const names[] = {"options", "dbname", NULL};
    const char *const values[] = {"-c idle_in_transaction_session_timeout=10s", argv[2], NULL};
    db = PQconnectdbParams(names, values, true);
    if (PQstatus(db) == CONNECTION_OK)
        status = count_records(argv[1], own, argv + 3);
    else
        fputs(PQerrorMessage(db), stderr);
    PQfinish(db);
    return status;
}
