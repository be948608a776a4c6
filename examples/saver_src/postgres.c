/*
 * Runs statements in PostgreSQL.  For `save`, they are prepared, and sent in libpq's pipeline mode.
 *
 * The connection stays in blocking mode.  libpq's manual warns of a deadlock if both sides then fill
 * their sockets, but libpq buffers the server's output whenever a write has to wait (pqSendSome).
 */
#include "private.h"

#ifndef SAVER_SQLITE

enum {
    PREPARED_MAX = 32,
    SOCKET_BYTES = 64 << 10, /* what a server's socket takes while nobody reads it */
    MESSAGE_BYTES = 50,      /* roughly what the protocol adds to a statement's values */
};

struct prepared {
    char *sql, name[32];
    int count;
    Oid types[SAVER_VALUES_MAX];
    int64_t command; /* the number of the command that prepares it */
};

struct database {
    char *settings; /* SQL that repeats the program's SET statements, or NULL */
    bool has_lost_settings;
    bool is_direct;     /* no pooler can change the server's session between transactions */
    bool may_defer_all; /* no constraint is DEFERRABLE INITIALLY IMMEDIATE */
    struct prepared named[PREPARED_MAX], unnamed;
    int named_count;
    int64_t sent, received; /* the commands of all pipelines, and their results */
    size_t queued_bytes;    /* of the current pipeline */
    bool has_table_locks;   /* the server has parsed the handler's statements of this attempt */
};

/* ---- Values and results ---------------------------------------------------------------------- */

struct parameters {
    const char *values[SAVER_VALUES_MAX];
    int lengths[SAVER_VALUES_MAX], is_binary[SAVER_VALUES_MAX];
    Oid types[SAVER_VALUES_MAX];
    char *texts[SAVER_VALUES_MAX];
};

static char *text_of_value(saver *s, const struct saver_value *value)
{
    size_t len = value->type == SAVER_INTEGER ? 24 : value->bytes.len;
    char *text = resized(NULL, len + 1, 1);
    if (value->type == SAVER_INTEGER)
        snprintf(text, len, "%lld", (long long)value->integer);
    else if (memchr(memcpy(text, value->bytes.data, len), '\0', len) != NULL)
        set_failure(s, BAD_RECORD,
                    "a text has a NUL byte, which PostgreSQL cannot store: use saver_blob");
    text[len] = '\0';
    return text;
}

static void encode_parameters(saver *s, const struct query *q, struct parameters *p)
{
    enum { BYTEA = 17 };
    for (int i = 0; i < q->count; i++) {
        const struct saver_value *v = &q->values[i];
        bool is_text = v->type == SAVER_INTEGER || (v->type == SAVER_TEXT && v->bytes.data != NULL);
        p->texts[i] = is_text ? text_of_value(s, v) : NULL;
        p->values[i] = is_text ? p->texts[i] : (const char *)v->bytes.data;
        p->lengths[i] = (int)v->bytes.len;
        p->is_binary[i] = v->type == SAVER_BLOB;
        p->types[i] = p->is_binary[i] ? BYTEA : 0;
    }
}

static void free_parameters(const struct query *q, struct parameters *p)
{
    for (int i = 0; i < q->count; i++)
        free(p->texts[i]);
}

static enum failure failure_of(saver *s, const PGresult *result)
{
    static const struct {
        const char *prefix; /* of the SQLSTATE */
        enum failure failure;
    } states[] = {
        {"40001", TEMPORARY},      /* a serialization failure */
        {"40P01", TEMPORARY},      /* a deadlock */
        {"55P03", TEMPORARY},      /* lock_timeout */
        {"57014", TEMPORARY},      /* statement_timeout */
        {"25006", TEMPORARY},      /* the server is read-only */
        {"2200H", BAD_STATEMENT},  /* a sequence is exhausted */
        {"22", REFUSED_RECORD},    /* invalid data */
        {"23", REFUSED_RECORD},    /* a violated constraint */
        {"44", REFUSED_RECORD},    /* a view's CHECK OPTION */
        {"54000", REFUSED_RECORD}, /* a value is too large, for example for an index */
        {"54001", REFUSED_RECORD}, /* a value is nested too deeply */
    };
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    if (PQstatus(s->options.db) != CONNECTION_OK)
        return TEMPORARY;
    /* after a serialization failure, a deadlock or statement_timeout */
    s->must_shrink |=
        state != NULL && (strncmp(state, "40", 2) == 0 || strcmp(state, "57014") == 0);
    for (size_t i = 0; state != NULL && i < sizeof states / sizeof *states; i++)
        if (strncmp(state, states[i].prefix, strlen(states[i].prefix)) == 0)
            return states[i].failure;
    return BAD_STATEMENT;
}

static bool has_succeeded(const PGresult *result)
{
    return PQresultStatus(result) == PGRES_COMMAND_OK || PQresultStatus(result) == PGRES_TUPLES_OK;
}

static bool is_copying(const PGresult *result)
{
    return PQresultStatus(result) == PGRES_COPY_IN || PQresultStatus(result) == PGRES_COPY_OUT;
}

static void refuse_copy(saver *s)
{
    saver_fail(s, "the saver does not support COPY: use INSERT or SELECT");
}

/* `result` may be NULL, which is a failure of the connection. */
static void check_result(saver *s, const PGresult *result)
{
    if (is_copying(result))
        refuse_copy(s);
    else if (PQresultStatus(result) == PGRES_EMPTY_QUERY)
        saver_fail(s, "a statement has only spaces or comments");
    else if (!has_succeeded(result))
        set_failure(s, failure_of(s, result), "%s",
                    result != NULL ? PQresultErrorMessage(result) : PQerrorMessage(s->options.db));
}

static long count_of(PGresult *result)
{
    return strtol(PQcmdTuples(result), NULL, 10);
}

static PGresult *run_alone(saver *s, const struct query *q)
{
    struct parameters p = {0};
    encode_parameters(s, q, &p);
    PGresult *result =
        PQexecParams(s->options.db, q->sql, q->count, p.types, p.values, p.lengths, p.is_binary, 0);
    free_parameters(q, &p);
    check_result(s, result);
    return result;
}

/* ---- The pipeline ---------------------------------------------------------------------------- */

static void forget_unnamed(struct database *d)
{
    free(d->unnamed.sql);
    d->unnamed.sql = NULL;
}

/* Forgets the statements that this command and later ones were to prepare. */
static void forget_named(struct database *d, int64_t command)
{
    while (d->named_count > 0 && d->named[d->named_count - 1].command >= command)
        free(d->named[--d->named_count].sql);
}

#ifdef LIBPQ_HAS_PIPELINING

/* Waits for all results.  Returns that of the first command that has failed, or else the last one. */
static PGresult *finish_pipeline(saver *s)
{
    struct database *d = s->database;
    PGconn *db = s->options.db;
    PGresult *last = NULL, *next;
    bool is_synced = PQpipelineSync(db);
    for (; is_synced && d->received < d->sent && (next = PQgetResult(db)) != NULL; d->received++) {
        if (!has_succeeded(next))
            forget_named(d, d->received);
        s->queued_rows += count_of(next);
        is_synced = !is_copying(next);
        bool has_failed = last != NULL && !has_succeeded(last);
        PQclear(has_failed ? next : last);
        last = has_failed ? last : next;
        PQclear(PQgetResult(db)); /* a NULL follows each command's result */
    }
    next = is_synced ? PQgetResult(db) : NULL;
    is_synced = PQresultStatus(next) == PGRES_PIPELINE_SYNC && PQexitPipelineMode(db);
    PQclear(next);
    if (!is_synced && !is_copying(last))
        set_failure(s, TEMPORARY, "the connection to PostgreSQL has failed: %s",
                    PQerrorMessage(db));
    check_result(s, last);
    d->received = d->sent;
    d->queued_bytes = 0;
    forget_unnamed(d);
    return last;
}

static bool is_prepared_for(const struct prepared *it, const struct query *q, const Oid *types)
{
    return it->sql != NULL && it->count == q->count && strcmp(it->sql, q->sql) == 0 &&
           memcmp(it->types, types, (size_t)q->count * sizeof *types) == 0;
}

/*
 * Returns the name of the prepared statement, or NULL.  Behind a pooler, a named one would stay in a
 * session that other clients get, so only the unnamed one is used, until the SQL changes.
 */
static const char *prepare_query(saver *s, const struct query *q, const Oid *types)
{
    struct database *d = s->database;
    struct prepared *it = &d->unnamed;
    for (int i = 0; s->in_save && i < d->named_count; i++)
        if (is_prepared_for(&d->named[i], q, types))
            return d->named[i].name;
    if (is_prepared_for(it, q, types))
        return it->name;
    forget_unnamed(d);
    if (s->in_save && d->is_direct && d->named_count < PREPARED_MAX) {
        it = &d->named[d->named_count++];
        d->has_table_locks = false;
        snprintf(it->name, sizeof it->name, "krc_%lld", (long long)d->sent);
    }
    it->sql = copy_of(q->sql);
    it->count = q->count;
    it->command = d->sent++;
    memcpy(it->types, types, (size_t)q->count * sizeof *types);
    return PQsendPrepare(s->options.db, it->name, q->sql, q->count, types) ? it->name : NULL;
}

/*
 * A server that waits for a lock reads nothing.  If the pipeline then fills its socket, tcp_user_timeout
 * breaks the connection.  So a large pipeline first waits for its statements to lock their tables.
 * Returns whether the pipeline can take the statement.
 */
static bool await_table_locks(saver *s, const struct query *q, const struct parameters *p)
{
    struct database *d = s->database;
    d->queued_bytes += MESSAGE_BYTES;
    for (int i = 0; i < q->count; i++)
        d->queued_bytes += (size_t)p->lengths[i];
    if (!s->in_save || d->has_table_locks || d->queued_bytes <= SOCKET_BYTES)
        return true;
    db_wait(s);
    d->has_table_locks = true;
    return s->failure == NO_FAILURE && PQenterPipelineMode(s->options.db);
}

/* Returns false if the statement has to run alone: `handle` may also use the connection itself. */
static bool send_in_pipeline(saver *s, const struct query *q)
{
    PGconn *db = s->options.db;
    struct parameters p;
    const char *name;
    if (s->options.save == NULL)
        return false;
    if (strncasecmp(q->sql + strspn(q->sql, " \t\n"), "COPY", 4) == 0)
        refuse_copy(s); /* the server would close the connection, which looks temporary */
    encode_parameters(s, q, &p);
    if (s->failure == NO_FAILURE && PQenterPipelineMode(db) &&
        (name = prepare_query(s, q, p.types)) != NULL && await_table_locks(s, q, &p) &&
        PQsendQueryPrepared(db, name, q->count, p.values, p.lengths, p.is_binary, 0))
        s->database->sent++;
    else
        set_failure(s, TEMPORARY, "%s", PQerrorMessage(db));
    free_parameters(q, &p);
    return true;
}

#else /* libpq is older than version 14 */
#define send_in_pipeline(s, q) false
#define finish_pipeline(s) NULL
#endif

static PGresult *last_result(saver *s)
{
    return s->database->received < s->database->sent ? finish_pipeline(s) : NULL;
}

void db_wait(saver *s)
{
    PQclear(last_result(s));
}

long db_run(saver *s, const struct query *q)
{
    const char *columns[SAVER_VALUES_MAX];
    PGresult *result = send_in_pipeline(s, q) ? last_result(s) : run_alone(s, q);
    int rows = q->each != NULL && s->failure == NO_FAILURE ? PQntuples(result) : 0;
    for (int row = 0; row < rows; row++) {
        for (int i = 0; i < PQnfields(result) && i < SAVER_VALUES_MAX; i++)
            columns[i] = PQgetisnull(result, row, i) ? NULL : PQgetvalue(result, row, i);
        q->each(s, columns, q->arg);
    }
    long count = count_of(result);
    PQclear(result);
    return count;
}

void db_queue(saver *s, const struct query *q)
{
    if (!send_in_pipeline(s, q))
        s->queued_rows += db_run(s, q);
}

/* A statement keeps the types of its values, so after ALTER TABLE it could refuse sound records. */
void db_expire_statements(saver *s)
{
    for (int i = 0; i < s->database->named_count; i++) {
        char sql[64];
        snprintf(sql, sizeof sql, "DEALLOCATE %s", s->database->named[i].name);
        db_queue(s, &(struct query){.sql = sql});
    }
    forget_named(s->database, 0);
    s->database->has_table_locks = false;
}

/*
 * Only a rollback gives each constraint its own mode back.  But PostgreSQL then checks the same rows
 * again after each later attempt, which makes the search for bad records quadratic.  The caller's
 * RELEASE ends the savepoint.
 */
void db_check_deferred_constraints(saver *s)
{
    if (s->database->may_defer_all) {
        db_queue(s, &(struct query){.sql = "SET CONSTRAINTS ALL IMMEDIATE"});
        db_queue(s, &(struct query){.sql = "SET CONSTRAINTS ALL DEFERRED"});
        return;
    }
    db_queue(s, &(struct query){.sql = "SAVEPOINT krc_check"});
    db_queue(s, &(struct query){.sql = "SET CONSTRAINTS ALL IMMEDIATE"});
    db_queue(s, &(struct query){.sql = "ROLLBACK TO krc_check"});
}

/* ---- The connection -------------------------------------------------------------------------- */

bool db_has_transaction(saver *s)
{
    return PQtransactionStatus(s->options.db) != PQTRANS_IDLE;
}

/* The roles come last, because they may not have the privilege to change the other settings. */
static void remember_settings(saver *s)
{
    PGresult *result = PQexec(
        s->options.db, "SELECT string_agg(format('SELECT set_config(%L, %L, false)', name, "
                       "current_setting(name)), ';' ORDER BY step) "
                       "FROM (SELECT name, 1 AS step FROM pg_settings WHERE source = 'session' AND "
                       "name !~ '^transaction_(isol|read|defer)' "
                       "UNION SELECT 'session_authorization', 2 FROM pg_stat_activity WHERE pid = "
                       "pg_backend_pid() AND usename <> session_user "
                       "UNION SELECT 'role', 3 WHERE current_user <> session_user) AS changed");
    if (PQntuples(result) == 1 && !PQgetisnull(result, 0, 0))
        s->database->settings = copy_of(PQgetvalue(result, 0, 0));
    PQclear(result);
}

/* libpq's messages quote a string that it cannot parse, and the parts that it has misread. */
static bool is_misread(const char *database)
{
    PQconninfoOption *options = PQconninfoParse(database, NULL);
    bool result = options == NULL && strpbrk(database, "=@") != NULL;
    for (const PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++)
        if (o->val != NULL && strstr("host port dbname", o->keyword) != NULL)
            result |= strchr(o->val, '@') != NULL;
    PQconninfoFree(options);
    return result;
}

static const char *connection_error(const saver *s)
{
    if (is_misread(s->options.database))
        return "the connection string is invalid: begin a URL with postgresql://, and write the "
               "special characters of its password as %XX; in a list of settings, put a password "
               "in single quotes";
    return PQerrorMessage(s->options.db);
}

void db_open(saver *s)
{
    /* The string in "dbname" overrides the keywords before it. */
    const char *const names[] = {"connect_timeout",
                                 "keepalives_idle",
                                 "keepalives_interval",
                                 "tcp_user_timeout",
                                 "client_encoding",
                                 "dbname",
                                 NULL};
    const char *const values[] = {"10", "10", "5", "30000", "UTF8", s->options.database, NULL};
    s->database = memset(resized(NULL, 1, sizeof *s->database), 0, sizeof *s->database);
    if (s->options.database == NULL)
        remember_settings(s);
    else if (PQstatus(s->options.db = PQconnectdbParams(names, values, true)) != CONNECTION_OK)
        set_failure(s, FINAL, "cannot connect to PostgreSQL: %s", connection_error(s));
}

/* Returns -1 after a failure. */
static long number_from(saver *s, const char *sql)
{
    PGresult *result = PQexec(s->options.db, sql);
    long number = PQntuples(result) == 1 ? strtol(PQgetvalue(result, 0, 0), NULL, 10) : -1;
    PQclear(result);
    return number;
}

/* A pooler invents the process id that it tells its client. */
void db_start_session(saver *s)
{
    if (s->database->has_lost_settings) {
        PGresult *result = PQexec(s->options.db, s->database->settings);
        check_result(s, result);
        s->database->has_lost_settings = !has_succeeded(result);
        PQclear(result);
    }
    s->database->is_direct =
        number_from(s, "SELECT pg_backend_pid()") == PQbackendPID(s->options.db);
    s->database->may_defer_all =
        number_from(
            s, "SELECT count(*) FROM pg_constraint WHERE condeferrable AND NOT condeferred") == 0;
}

/* After a failover, a connection may lead to a standby, which only a new connection fixes. */
void db_reset(saver *s)
{
    db_wait(s);
    if (db_has_transaction(s) && PQstatus(s->options.db) == CONNECTION_OK)
        PQclear(PQexec(s->options.db, "ROLLBACK"));
    PGresult *result = PQexec(s->options.db, "SHOW transaction_read_only");
    if (PQntuples(result) != 1 || strcmp(PQgetvalue(result, 0, 0), "off") != 0) {
        PQreset(s->options.db);
        forget_named(s->database, 0);
        s->database->has_lost_settings = s->database->settings != NULL;
        s->has_session = false;
    }
    PQclear(result);
}

void db_close(saver *s)
{
    s->failure = NO_FAILURE; /* so that the program gets its connection back without statements */
    db_expire_statements(s);
    db_wait(s);
    if (s->options.database != NULL)
        PQfinish(s->options.db);
    forget_unnamed(s->database);
    free(s->database->settings);
    free(s->database);
}

#endif
