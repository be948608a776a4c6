/*
 * Runs statements in SQLite, and keeps the most recent ones prepared.
 */
#include "private.h"

#ifdef SAVER_SQLITE

enum { PREPARED_MAX = 64, BUSY_TIMEOUT_MS = 5000 };

struct prepared {
    char *sql;
    sqlite3_stmt *statement;
    /* The number of each parameter's value: for SQLite, $2 is only a name, which may come first. */
    int *numbers;
};

struct database {
    struct prepared idle[PREPARED_MAX]; /* the one that was used last is at the end */
    int idle_count;
};

static void fail_with_code(saver *s, int rc)
{
    const char *message = sqlite3_errmsg(s->options.db);
    int code = rc & 0xff;
    bool is_bad = code == SQLITE_CONSTRAINT || code == SQLITE_MISMATCH || code == SQLITE_TOOBIG ||
                  strcmp(message, "malformed JSON") == 0; /* it has no code of its own */
    /* These may roll the transaction back, which is not the handler's fault. */
    bool is_of_system = code == SQLITE_FULL || code == SQLITE_IOERR || code == SQLITE_NOMEM;
    set_failure(s,
                code == SQLITE_BUSY ? TEMPORARY
                : is_of_system      ? FINAL
                : is_bad            ? REFUSED_RECORD
                                    : BAD_STATEMENT,
                "%s", message);
}

static struct prepared prepare_query(saver *s, const char *sql)
{
    struct prepared it = {.sql = copy_of(sql)};
    const char *rest;
    int rc = sqlite3_prepare_v2(s->options.db, sql, -1, &it.statement, &rest);
    if (rc != SQLITE_OK)
        fail_with_code(s, rc);
    else if (it.statement == NULL || rest[strspn(rest, "; \t\n")] != '\0')
        set_failure(s, FINAL, "pass one statement at a time: %s", sql);
    int count = sqlite3_bind_parameter_count(it.statement);
    it.numbers = resized(NULL, (size_t)count, sizeof *it.numbers);
    for (int i = 0; i < count; i++) {
        const char *name = sqlite3_bind_parameter_name(it.statement, i + 1);
        it.numbers[i] = name != NULL ? (int)strtol(name + 1, NULL, 10) : i + 1;
    }
    return it;
}

static void free_prepared(struct prepared it)
{
    sqlite3_finalize(it.statement);
    free(it.sql);
    free(it.numbers);
}

static struct prepared remove_idle(struct database *d, int i)
{
    struct prepared it = d->idle[i];
    memmove(&d->idle[i], &d->idle[i + 1], (size_t)(--d->idle_count - i) * sizeof it);
    return it;
}

/* A statement leaves the cache while it runs, so that a row's callback may run any other. */
static struct prepared take_prepared(saver *s, const char *sql)
{
    for (int i = s->database->idle_count - 1; i >= 0; i--)
        if (strcmp(s->database->idle[i].sql, sql) == 0)
            return remove_idle(s->database, i);
    return prepare_query(s, sql);
}

static void keep_prepared(struct database *d, struct prepared it)
{
    sqlite3_reset(it.statement);
    if (d->idle_count == PREPARED_MAX)
        free_prepared(remove_idle(d, 0));
    d->idle[d->idle_count++] = it;
}

static int bind_value(sqlite3_stmt *statement, int index, const struct query *q, int number)
{
    if (number < 1 || number > q->count)
        return sqlite3_bind_null(statement, 0); /* it fails with SQLITE_RANGE */
    const struct saver_value *v = &q->values[number - 1];
    if (v->type == SAVER_INTEGER)
        return sqlite3_bind_int64(statement, index, v->integer);
    if (v->type == SAVER_BLOB)
        return sqlite3_bind_blob64(statement, index, v->bytes.data, v->bytes.len, SQLITE_STATIC);
    return sqlite3_bind_text64(statement, index, (const char *)v->bytes.data, v->bytes.len,
                               SQLITE_STATIC, SQLITE_UTF8);
}

long db_run(saver *s, const struct query *q)
{
    const char *columns[SAVER_VALUES_MAX];
    struct prepared it = take_prepared(s, q->sql);
    long count = 0;
    int rc = SQLITE_OK;
    if (s->failure != NO_FAILURE) {
        free_prepared(it);
        return 0;
    }
    for (int i = 0; rc == SQLITE_OK && i < sqlite3_bind_parameter_count(it.statement); i++)
        rc = bind_value(it.statement, i + 1, q, it.numbers[i]);
    for (; (rc == SQLITE_OK || rc == SQLITE_ROW) && (rc = sqlite3_step(it.statement)) == SQLITE_ROW;
         count++) {
        for (int i = 0; i < sqlite3_column_count(it.statement) && i < SAVER_VALUES_MAX; i++)
            columns[i] = (const char *)sqlite3_column_text(it.statement, i);
        if (q->each != NULL)
            q->each(s, columns, q->arg);
    }
    if (rc != SQLITE_DONE)
        fail_with_code(s, rc);
    keep_prepared(s->database, it);
    return sqlite3_column_count(it.statement) > 0 ? count : sqlite3_changes(s->options.db);
}

void db_queue(saver *s, const struct query *q)
{
    s->queued_rows += db_run(s, q);
}

void db_wait(saver *s)
{
    (void)s; /* each statement has run at once */
}

void db_expire_statements(saver *s)
{
    (void)s; /* SQLite prepares a statement again if the schema has changed */
}

void db_check_deferred_constraints(saver *s)
{
    int is_violated = 0, unused;
    sqlite3_db_status(s->options.db, SQLITE_DBSTATUS_DEFERRED_FKS, &is_violated, &unused, false);
    if (is_violated)
        set_failure(s, REFUSED_RECORD, "FOREIGN KEY constraint failed");
}

bool db_has_transaction(saver *s)
{
    return !sqlite3_get_autocommit(s->options.db);
}

void db_open(saver *s)
{
    const char *path = s->options.database;
    int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    s->database = resized(NULL, 1, sizeof *s->database);
    s->database->idle_count = 0;
    if (path != NULL && path[0] == '\0') /* SQLite would open a temporary database */
        saver_fail(s, "the path of the database is empty");
    else if (path != NULL && sqlite3_open_v2(path, &s->options.db, flags, NULL) != SQLITE_OK)
        set_failure(s, FINAL, "cannot open \"%s\": %s", path, sqlite3_errmsg(s->options.db));
}

void db_start_session(saver *s)
{
    if (s->options.database != NULL)
        sqlite3_busy_timeout(s->options.db, BUSY_TIMEOUT_MS);
}

void db_reset(saver *s)
{
    if (db_has_transaction(s))
        sqlite3_exec(s->options.db, "ROLLBACK", NULL, NULL, NULL); /* or the next BEGIN fails */
}

void db_close(saver *s)
{
    for (int i = 0; i < s->database->idle_count; i++)
        free_prepared(s->database->idle[i]);
    if (s->options.database != NULL)
        sqlite3_close(s->options.db);
    free(s->database);
}

#endif
