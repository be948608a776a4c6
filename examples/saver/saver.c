/*
 * The loop behind saver.h.  The group only assigns partitions, and gets a copy of the offsets.  Each
 * partition's position is its row in krc_checkpoints:
 *
 *     on assignment   read the row, or insert the start; seek to it, which *places* the partition
 *     for records     BEGIN; call the handler; UPDATE the rows if they are unchanged; COMMIT
 *     on any doubt    ROLLBACK; place the partitions again
 *
 * That UPDATE stops a former owner that is still running.  It also compares a random token, because
 * offsets recur in a recreated topic.
 *
 * The first failure of a round is kept in the saver, and turns all further steps into nothing.  So no
 * step can drop an error, and only the end of a round looks at it.
 */
#ifndef _DEFAULT_SOURCE
#define _DEFAULT_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#endif
#include "saver.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define MARK "krc.sql" /* the metadata of the group's offsets */

enum {
    INTERVAL_MS = 100, /* between transactions that are not full */
    REVIEW_MS = 3000,  /* between two comparisons of positions, rows and the group */
    PAUSE_MAX_MS = 2000,
    GROUP_TIMEOUT_MS = 5000, /* saving pauses while the coordinator is silent */
};

struct row {
    char topic[256];
    int32_t partition;
    struct krc_checkpoint at;
    char token[33];
};

/* An assigned partition. */
struct share {
    struct row seen;    /* if it is placed, the row at which the open transaction began */
    struct row written; /* the row that the open transaction has written */
    enum { UNPLACED, PLACED, UNSAVED, GONE } state;
    bool is_revoked;
    int64_t stuck_since_ms; /* since when its transactions have failed; 0: they have not */
};

struct saver {
    struct saver_options options;
    krc *member;
    char group[256];
    bool has_cluster, has_tables, has_losses, has_warned, must_review, in_transaction;
    struct share *shares;
    struct row *rows; /* all of the group, as they were last read */
    size_t share_count, row_count;
    enum failure { NO_FAILURE, TEMPORARY, FINAL } failure;
    char why[1024];
    krc_error error;
    int64_t failing_since_ms, begin_at_ms, review_at_ms;
    int copy_failures;
    void *statement; /* SQLite's last one, which is often the next one */
};

/* Its statement has the variable `share`. */
#define FOR_EACH_SHARE(s) \
    for (struct share *share = (s)->shares; share < (s)->shares + (s)->share_count; share++)

static int64_t monotonic_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- Failures -------------------------------------------------------------------------------- */

__attribute__((format(printf, 3, 4))) static void set_failure(saver *s, enum failure failure,
                                                              const char *format, ...)
{
    if (s->failure != NO_FAILURE)
        return;
    va_list args;
    va_start(args, format);
    vsnprintf(s->why, sizeof s->why, format, args);
    va_end(args);
    s->why[strcspn(s->why, "\n")] = '\0';
    s->failure = failure;
}

void saver_fail(saver *s, const char *why)
{
    set_failure(s, FINAL, "%s", why);
}

void saver_retry(saver *s, const char *why)
{
    set_failure(s, TEMPORARY, "%s", why);
}

/* A partition is not found if the group has just taken it away. */
static bool check_kafka(saver *s, int rc)
{
    bool may_pass = s->has_cluster &&
                    (rc == KRC_E_NOT_FOUND || krc_error_level(&s->error) == KRC_LEVEL_WARNING);
    if (rc < 0)
        set_failure(s, may_pass ? TEMPORARY : FINAL, "%s: %s", krc_code_name(rc), s->error.message);
    return rc >= 0;
}

/* Calls libkrc, unless something has failed.  Returns whether the call has succeeded. */
#define KAFKA(function, ...) \
    (s->failure == NO_FAILURE && check_kafka(s, function(__VA_ARGS__, &s->error)))

/* Without memory the program ends, which is as safe as any other crash. */
static void *resized(void *array, size_t count, size_t size)
{
    void *larger = realloc(array, count * size + 1);
    if (larger == NULL) {
        fputs("out of memory\n", stderr);
        exit(1);
    }
    return larger;
}

struct query {
    const char *sql;
    const struct saver_value *values;
    int count;
    saver_row_fn *each;
    void *arg;
};

#ifndef SAVER_SQLITE
/* ---- PostgreSQL ------------------------------------------------------------------------------ */

#define BEGIN "BEGIN"
#define SERIAL "BIGINT GENERATED ALWAYS AS IDENTITY"
#define TIME "TIMESTAMPTZ"
#define FIND_TABLE "SELECT 1 WHERE to_regclass($1) IS NOT NULL"
/* A member that freezes before its COMMIT must not keep its rows locked. */
#define BEFORE_UPDATE "SET LOCAL idle_in_transaction_session_timeout = '10s'"
/* Two members must not create a table at once.  The number is "krc". */
#define BEFORE_CREATE "SELECT pg_advisory_xact_lock(7041635)"

static bool has_transaction(saver *s)
{
    PGTransactionStatusType status = PQtransactionStatus(s->options.db);
    return status != PQTRANS_IDLE;
}

/* After a failover, a connection may lead to a standby, which only a new connection cures. */
static void reset_connection(saver *s)
{
    if (has_transaction(s) && PQstatus(s->options.db) == CONNECTION_OK)
        PQclear(PQexec(s->options.db, "ROLLBACK"));
    PGresult *result = PQexec(s->options.db, "SHOW transaction_read_only");
    if (PQntuples(result) != 1 || strcmp(PQgetvalue(result, 0, 0), "off") != 0)
        PQreset(s->options.db);
    PQclear(result);
}

static void release_connection(saver *s)
{
    (void)s;
}

static char *text_of_value(saver *s, const struct saver_value *value)
{
    size_t len = value->type == SAVER_INTEGER ? 24 : value->bytes.len;
    char *text = resized(NULL, len + 1, 1);
    if (value->type == SAVER_INTEGER)
        snprintf(text, len, "%lld", (long long)value->integer);
    else if (memchr(memcpy(text, value->bytes.data, len), '\0', len) != NULL)
        saver_fail(s, "a text has a NUL byte, which PostgreSQL cannot store: use saver_blob");
    text[len] = '\0';
    return text;
}

/* The statement is not prepared, because a pooler may change the server's session. */
static PGresult *send_query(saver *s, const struct query *q)
{
    enum { BYTEA = 17 };
    char *texts[SAVER_VALUES_MAX] = {0};
    const char *values[SAVER_VALUES_MAX];
    int lengths[SAVER_VALUES_MAX], is_binary[SAVER_VALUES_MAX];
    Oid types[SAVER_VALUES_MAX];
    for (int i = 0; i < q->count; i++) {
        const struct saver_value *v = &q->values[i];
        if (v->type == SAVER_INTEGER || (v->type == SAVER_TEXT && v->bytes.data != NULL))
            texts[i] = text_of_value(s, v);
        is_binary[i] = v->type == SAVER_BLOB;
        values[i] = is_binary[i] ? (const char *)v->bytes.data : texts[i];
        lengths[i] = (int)v->bytes.len;
        types[i] = is_binary[i] ? BYTEA : 0;
    }
    PGresult *result =
        PQexecParams(s->options.db, q->sql, q->count, types, values, lengths, is_binary, 0);
    for (int i = 0; i < q->count; i++)
        free(texts[i]);
    return result;
}

static long run_query(saver *s, const struct query *q)
{
    /* a serialization failure, a deadlock, two timeouts, and a server that is read-only */
    static const char temporary[] = "40001 40P01 55P03 57014 25006";
    PGresult *result = send_query(s, q);
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE), *columns[SAVER_VALUES_MAX];
    bool may_pass = PQstatus(s->options.db) != CONNECTION_OK ||
                    (state != NULL && strstr(temporary, state) != NULL);
    if (PQresultStatus(result) != PGRES_COMMAND_OK && PQresultStatus(result) != PGRES_TUPLES_OK)
        set_failure(s, may_pass ? TEMPORARY : FINAL, "%s", PQerrorMessage(s->options.db));
    for (int row = 0; q->each != NULL && row < PQntuples(result); row++) {
        for (int i = 0; i < PQnfields(result) && i < SAVER_VALUES_MAX; i++)
            columns[i] = PQgetisnull(result, row, i) ? NULL : PQgetvalue(result, row, i);
        q->each(s, columns, q->arg);
    }
    long count = strtol(PQcmdTuples(result), NULL, 10);
    PQclear(result);
    return count;
}

#else
/* ---- SQLite ---------------------------------------------------------------------------------- */

#define BEGIN "BEGIN IMMEDIATE"
#define SERIAL "INTEGER"
#define TIME "TEXT"
#define FIND_TABLE "SELECT 1 FROM sqlite_master WHERE name = $1"
#define BEFORE_UPDATE ""
#define BEFORE_CREATE ""

static bool has_transaction(saver *s)
{
    return !sqlite3_get_autocommit(s->options.db);
}

static void reset_connection(saver *s)
{
    if (has_transaction(s))
        sqlite3_exec(s->options.db, "ROLLBACK", NULL, NULL, NULL); /* or the next BEGIN fails */
}

static void release_connection(saver *s)
{
    sqlite3_finalize(s->statement);
    s->statement = NULL;
}

static int prepare_query(saver *s, const char *sql)
{
    sqlite3_stmt *statement;
    const char *rest;
    if (s->statement != NULL && strcmp(sqlite3_sql(s->statement), sql) == 0)
        return SQLITE_OK;
    release_connection(s);
    int rc = sqlite3_prepare_v2(s->options.db, sql, -1, &statement, &rest);
    s->statement = statement;
    if (rc == SQLITE_OK && rest[strspn(rest, "; \t\n")] != '\0')
        set_failure(s, FINAL, "pass one statement at a time: %s", sql);
    return rc;
}

/* For SQLite, $2 is only a name, which may come before $1. */
static int bind_value(sqlite3_stmt *statement, int index, const struct query *q)
{
    const char *name = sqlite3_bind_parameter_name(statement, index);
    long number = name != NULL ? strtol(name + 1, NULL, 10) : index;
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

static long run_query(saver *s, const struct query *q)
{
    const char *columns[SAVER_VALUES_MAX];
    long count = 0;
    int rc = prepare_query(s, q->sql);
    for (int i = 1; rc == SQLITE_OK && i <= sqlite3_bind_parameter_count(s->statement); i++)
        rc = bind_value(s->statement, i, q);
    for (; (rc == SQLITE_OK || rc == SQLITE_ROW) && (rc = sqlite3_step(s->statement)) == SQLITE_ROW;
         count++) {
        for (int i = 0; i < sqlite3_column_count(s->statement) && i < SAVER_VALUES_MAX; i++)
            columns[i] = (const char *)sqlite3_column_text(s->statement, i);
        if (q->each != NULL)
            q->each(s, columns, q->arg);
    }
    if (rc != SQLITE_DONE)
        set_failure(s, (rc & 0xff) == SQLITE_BUSY ? TEMPORARY : FINAL, "%s",
                    sqlite3_errmsg(s->options.db));
    sqlite3_reset(s->statement);
    return sqlite3_column_count(s->statement) > 0 ? count : sqlite3_changes(s->options.db);
}

#endif

/* ---- Statements and transactions ------------------------------------------------------------- */

long saver_query(saver *s, const char *sql, const struct saver_value *values, saver_row_fn *each,
                 void *arg)
{
    struct query query = {sql, values, 0, each, arg};
    while (values != NULL && values[query.count].type != SAVER_END)
        query.count++;
    if (query.count > SAVER_VALUES_MAX)
        saver_fail(s, "a statement has too many values: raise SAVER_VALUES_MAX");
    if (s->in_transaction && !has_transaction(s))
        saver_fail(
            s, "the handler has ended the transaction, so whatever it has committed will repeat");
    long count = s->failure == NO_FAILURE && sql[0] != '\0' ? run_query(s, &query) : 0;
    return s->failure == NO_FAILURE ? count : -1;
}

long saver_execute(saver *s, const char *sql, const struct saver_value *values)
{
    return saver_query(s, sql, values, NULL, NULL);
}

static void begin(saver *s)
{
    s->in_transaction = s->in_transaction || saver_execute(s, BEGIN, NULL) >= 0;
}

static void commit(saver *s)
{
    if (s->in_transaction)
        saver_execute(s, "COMMIT", NULL);
    s->in_transaction = false;
}

/* Tables that exist need no right to create them. */
static void create_tables(saver *s)
{
    begin(s);
    saver_execute(s, BEFORE_CREATE, NULL);
    if (saver_execute(s, FIND_TABLE, SAVER_VALUES(saver_string("krc_checkpoints"))) == 0)
        saver_execute(s,
                      "CREATE TABLE IF NOT EXISTS krc_checkpoints (group_id TEXT NOT NULL, topic "
                      "TEXT NOT NULL, partition_id INTEGER NOT NULL, next_offset BIGINT NOT NULL, "
                      "checkpoint TEXT, token VARCHAR(32) NOT NULL DEFAULT '', format_version "
                      "INTEGER NOT NULL DEFAULT 1, PRIMARY KEY (group_id, topic, partition_id))",
                      NULL);
    if (saver_execute(s, FIND_TABLE, SAVER_VALUES(saver_string("krc_losses"))) == 0)
        saver_execute(s,
                      "CREATE TABLE IF NOT EXISTS krc_losses (id " SERIAL
                      " PRIMARY KEY, group_id TEXT NOT NULL, topic TEXT NOT NULL, partition_id "
                      "INTEGER NOT NULL, from_offset BIGINT NOT NULL, to_offset BIGINT, reason "
                      "TEXT NOT NULL, message TEXT NOT NULL, recorded_at " TIME
                      " NOT NULL DEFAULT CURRENT_TIMESTAMP)",
                      NULL);
}

static void prepare_tables(saver *s)
{
    if (!s->has_tables)
        create_tables(s);
    if (s->options.prepare != NULL) {
        begin(s);
        s->options.prepare(s, s->options.arg);
    }
    commit(s);
    s->has_tables |= s->failure == NO_FAILURE;
}

/* ---- Rows ------------------------------------------------------------------------------------ */

#define KEY_OF(row) \
    saver_string(s->group), saver_string((row)->topic), saver_integer((row)->partition)

static struct row new_row(const char *topic, int32_t partition)
{
    struct row row = {.partition = partition};
    snprintf(row.topic, sizeof row.topic, "%s", topic);
    return row;
}

static void take_row(saver *s, const char *const *columns, void *unused)
{
    char *rest;
    struct row row = new_row(columns[0], (int32_t)strtol(columns[1], NULL, 10));
    row.at.next_offset = strtoll(columns[2], &rest, 10);
    snprintf(row.at.text, sizeof row.at.text, "%s", columns[3] != NULL ? columns[3] : "");
    snprintf(row.token, sizeof row.token, "%s", columns[4]);
    if (strcmp(columns[5], "1") != 0)
        set_failure(s, FINAL, "krc_checkpoints has the format %s: copy a newer saver.c",
                    columns[5]);
    if (rest == columns[2] || *rest != '\0' || row.at.next_offset < 0)
        set_failure(s, FINAL, "krc_checkpoints has the offset \"%s\": set it to 0 or more",
                    columns[2]);
    s->rows = resized(s->rows, s->row_count + 1, sizeof row);
    s->rows[s->row_count++] = row;
    (void)unused;
}

static void read_rows(saver *s)
{
    s->row_count = 0;
    saver_query(s,
                "SELECT topic, partition_id, next_offset, checkpoint, token, format_version FROM "
                "krc_checkpoints WHERE group_id = $1",
                SAVER_VALUES(saver_string(s->group)), take_row, NULL);
}

/* The partition -1 stands for any. */
static const struct row *find_row(const saver *s, const char *topic, int32_t partition)
{
    for (size_t i = 0; i < s->row_count; i++)
        if ((s->rows[i].partition == partition || partition < 0) &&
            strcmp(s->rows[i].topic, topic) == 0)
            return &s->rows[i];
    return NULL;
}

static bool is_same_checkpoint(const struct krc_checkpoint *a, const struct krc_checkpoint *b)
{
    return a->next_offset == b->next_offset && strcmp(a->text, b->text) == 0;
}

static bool has_changed(const saver *s, const struct row *seen)
{
    const struct row *row = find_row(s, seen->topic, seen->partition);
    return row == NULL || !is_same_checkpoint(&row->at, &seen->at) ||
           strcmp(row->token, seen->token) != 0;
}

/* Writes a row with a new token, on the condition that it is as `seen`, or absent if that is NULL. */
static void write_row(saver *s, struct row *row, const struct row *seen)
{
    unsigned long long random[2] = {0};
    if (getentropy(random, sizeof random) != 0)
        saver_fail(s, "cannot get a random token");
    snprintf(row->token, sizeof row->token, "%016llx%016llx", random[0], random[1]);
#define NEW_VALUES                                                               \
    KEY_OF(row), saver_integer(row->at.next_offset), saver_string(row->at.text), \
        saver_string(row->token)
    long count;
    if (seen == NULL)
        count = saver_execute(
            s,
            "INSERT INTO krc_checkpoints (group_id, topic, partition_id, next_offset, checkpoint, "
            "token) VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING",
            SAVER_VALUES(NEW_VALUES));
    else
        count = saver_execute(s,
                              "UPDATE krc_checkpoints SET next_offset = $4, checkpoint = $5, token "
                              "= $6 WHERE group_id = $1 AND topic = $2 AND partition_id = $3 AND "
                              "next_offset = $7 AND token = $8",
                              SAVER_VALUES(NEW_VALUES, saver_integer(seen->at.next_offset),
                                           saver_string(seen->token)));
    if (count != 1)
        saver_retry(s, "somebody else has moved the checkpoint");
    else if (s->options.moved != NULL)
        s->options.moved(s, row->topic, row->partition, &row->at, s->options.arg);
}

/* ---- Where a partition continues: docs/reference/continuing.md, without takeovers ------------- */

struct topic {
    const char *name;
    struct krc_checkpoint here;          /* its text has the ids of the topic and the cluster */
    struct krc_committed_query *offsets; /* the group's, for all partitions */
    size_t count;
    int group_result;
};

/* Returns the length of an id in a checkpoint's text, or 0 if it is unknown. */
static size_t find_id(const struct krc_checkpoint *at, const char *label, const char **id)
{
    *id = strstr(at->text, label);
    *id = *id != NULL ? *id + strlen(label) : "";
    return strspn(*id, "A") == 22 ? 0 : strcspn(*id, " "); /* that is a topic id of zeros */
}

static bool differs(const char *label, const struct row *row, const struct topic *t)
{
    const char *a, *b;
    size_t len = find_id(&row->at, label, &a);
    return len > 0 && find_id(&t->here, label, &b) > 0 && strncmp(a, b, len + 1) != 0;
}

static bool has_mark(const struct krc_committed_query *offset, const char *mark)
{
    return offset->offset >= 0 &&
           strstr(offset->metadata != NULL ? offset->metadata : "", mark) != NULL;
}

static bool any_has_mark(const struct topic *t, const char *mark)
{
    for (size_t i = 0; i < t->count; i++)
        if (has_mark(&t->offsets[i], mark))
            return true;
    return false;
}

static bool has_prefix(const char *name, const char *rest)
{
    size_t len = strlen(name), rest_len = strlen(rest);
    return len > rest_len && strcmp(name + len - rest_len, rest) == 0 &&
           strchr("._-", name[len - rest_len - 1]) != NULL;
}

/* Returns whether this row shows that the topic is a copy whose records were saved from elsewhere. */
static bool is_of_original(const struct row *row, const struct topic *t, bool has_rows)
{
    const char *id;
    if (strcmp(row->topic, t->name) == 0)
        return differs(" topic=", row, t) &&
               (any_has_mark(t, MARK " moved") || (find_id(&row->at, " cluster=", &id) == 0 &&
                                                   find_id(&t->here, " cluster=", &id) > 0));
    if (has_rows || !differs(" cluster=", row, t))
        return false;
    return any_has_mark(t, MARK)
               ? has_prefix(t->name, row->topic) || has_prefix(row->topic, t->name)
               : has_prefix(t->name, row->topic) && !any_has_mark(t, "");
}

static void check_topic(saver *s, const struct topic *t)
{
    bool has_rows = find_row(s, t->name, -1) != NULL, needs_group = !has_rows;
    bool is_copy = !has_rows && s->row_count > 0 && any_has_mark(t, MARK " moved");
    for (size_t i = 0; s->has_cluster && i < s->row_count; i++) {
        is_copy |= is_of_original(&s->rows[i], t, has_rows);
        needs_group |= strcmp(s->rows[i].topic, t->name) == 0 && differs(" topic=", &s->rows[i], t);
    }
    if (needs_group)
        check_kafka(s, t->group_result);
    if (is_copy)
        set_failure(s, FINAL,
                    "\"%s\" is a copy, and the rows in krc_checkpoints belong to its original: "
                    "stop all members, find the new offsets with krc offsets translate, and write "
                    "them into the rows, with this topic's name and NULL in the column checkpoint; "
                    "or move the group, and start a member on krc.sql first",
                    t->name);
    if (!has_rows && any_has_mark(t, MARK))
        set_failure(s, FINAL,
                    "the group has saved records of \"%s\", but the database has lost their rows "
                    "in krc_checkpoints: connect to the right database; or stop all members, and "
                    "continue at the group's offsets, which may repeat the last three seconds, "
                    "after krc offsets reset -g '%s' -t %s --to-current --execute",
                    t->name, s->group, t->name);
}

/* Returns whether an operator has changed the offset, or cleared the text. */
static bool is_edited(const struct row *row)
{
    const char *offset;
    return find_id(&row->at, " offset=", &offset) == 0 ||
           strtoll(offset, NULL, 10) != row->at.next_offset;
}

static void check_partition(saver *s, const struct topic *t, const struct row *row)
{
    const struct krc_committed_query *group = t->offsets;
    while (group < t->offsets + t->count && group->partition != row->partition)
        group++;
    if (group == t->offsets + t->count || group->offset <= row->at.next_offset ||
        differs(" topic=", row, t) || differs(" cluster=", row, t) || has_mark(group, "krc-reset"))
        return;
    if (!has_mark(group, MARK) && !is_edited(row))
        set_failure(s, FINAL,
                    "%s-%d: another client has committed offset %lld, but the row in "
                    "krc_checkpoints is at %lld: if it has saved the records in between, set "
                    "next_offset to its offset; if not, set checkpoint to NULL",
                    row->topic, (int)row->partition, (long long)group->offset,
                    (long long)row->at.next_offset);
    if (has_mark(group, MARK " moved") && is_edited(row))
        return; /* an operator has translated the row */
    if (has_mark(group, MARK) && !s->has_warned)
        fprintf(stderr,
                "%s-%d: the group is ahead of krc_checkpoints; unless the log was truncated, this "
                "database was rewound or restored, or is a copy that needs a group.id of its own\n",
                row->topic, (int)row->partition);
    s->has_warned |= has_mark(group, MARK);
}

/*
 * The first member inserts the rows of all partitions, so any later partition is new, and starts at 0.
 * A second consumer finds the starts, because a member can only look at its own partitions.
 */
static void insert_rows(saver *s, const struct topic *t)
{
    const struct row *known = find_row(s, t->name, -1);
    int64_t start = known != NULL ? 0 : s->has_cluster ? KRC_STORED : KRC_EARLIEST;
    struct row *rows = resized(NULL, t->count, sizeof *rows);
    size_t count = 0;
    krc *scout = NULL;
    if (known != NULL && differs(" cluster=", known, t))
        set_failure(s, FINAL,
                    "the rows of \"%s\" are from another cluster: see krc offsets translate",
                    t->name);
    (void)KAFKA(krc_open, &scout, s->options.config);
    for (size_t i = 0; i < t->count; i++) {
        struct row *row = &rows[count];
        *row = new_row(t->name, t->offsets[i].partition);
        count += find_row(s, row->topic, row->partition) == NULL &&
                 KAFKA(krc_assign, scout, row->topic, row->partition, start, KRC_NO_END) &&
                 KAFKA(krc_checkpoint, scout, row->topic, row->partition, &row->at);
    }
    krc_close(scout);
    begin(s);
    saver_execute(s, BEFORE_UPDATE, NULL);
    for (size_t i = 0; i < count; i++)
        write_row(s, &rows[i], NULL);
    commit(s);
    free(rows);
    read_rows(s);
}

/* The offsets come before the rows, because members write them in the other order. */
static struct topic look_up_topic(saver *s, const struct row *own)
{
    struct topic t = {own->topic, .offsets = resized(NULL, 0, 0)};
    struct krc_partition p;
    if (!KAFKA(krc_seek, s->member, t.name, own->partition, 0) ||
        !KAFKA(krc_checkpoint, s->member, t.name, own->partition, &t.here))
        return t;
    for (size_t i = 0; krc_source_partition(s->member, i, &p); i++)
        if (strcmp(p.topic, t.name) == 0) {
            t.offsets = resized(t.offsets, t.count + 1, sizeof *t.offsets);
            t.offsets[t.count++] = (struct krc_committed_query){t.name, p.partition, .offset = -1};
        }
    if (s->has_cluster)
        t.group_result = krc_list_committed(s->member, t.offsets, t.count, &s->error);
    read_rows(s);
    return t;
}

static void place_topic(saver *s, const struct row *own)
{
    struct topic t = look_up_topic(s, own);
    check_topic(s, &t);
    FOR_EACH_SHARE (s) {
        int32_t partition = share->seen.partition;
        if (share->state != UNPLACED || strcmp(share->seen.topic, t.name) != 0)
            continue;
        const struct row *row = find_row(s, t.name, partition);
        if (row != NULL)
            check_partition(s, &t, row);
        else
            insert_rows(s, &t);
        if ((row = find_row(s, t.name, partition)) != NULL &&
            KAFKA(krc_seek_checkpoint, s->member, t.name, partition, &row->at)) {
            if (row->at.next_offset != share->seen.at.next_offset)
                share->stuck_since_ms = 0;
            share->seen = *row;
            share->state = PLACED;
        }
    }
    free(t.offsets);
}

/* ---- The group ------------------------------------------------------------------------------- */

/* The rows decide, so saving goes on if the group does not accept their offsets. */
static void copy_to_group(saver *s)
{
    struct krc_committed_query *now = resized(NULL, s->share_count, sizeof *now);
    struct krc_exact_offset *offsets = resized(NULL, s->share_count, sizeof *offsets);
    size_t count = 0, changed = 0;
    FOR_EACH_SHARE (s) {
        const struct row *row = &share->seen;
        now[count] = (struct krc_committed_query){row->topic, .partition = row->partition};
        offsets[count] = (struct krc_exact_offset){row->topic, row->partition, row->at.next_offset,
                                                   .metadata = MARK};
        count += s->has_cluster && share->state == PLACED;
    }
    int rc = count > 0 ? krc_list_committed(s->member, now, count, &s->error) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < count; i++)
        if (now[i].offset != offsets[i].offset || !has_mark(&now[i], MARK))
            offsets[changed++] = offsets[i];
    if (changed > 0)
        rc = krc_commit_exactly(s->member, offsets, changed, &s->error);
    s->copy_failures = rc < 0 ? s->copy_failures + 1 : 0;
    if (s->copy_failures % 20 == 3) /* a rebalance explains one or two */
        fprintf(stderr, "records are saved, but the group's offsets do not follow: %s\n",
                s->error.message);
    free(now);
    free(offsets);
}

static struct share *share_of(saver *s, const char *topic, int32_t partition)
{
    FOR_EACH_SHARE (s) {
        if (share->seen.partition == partition && strcmp(share->seen.topic, topic) == 0)
            return share;
    }
    s->shares = resized(s->shares, s->share_count + 1, sizeof *s->shares);
    s->shares[s->share_count] = (struct share){new_row(topic, partition), .state = GONE};
    return &s->shares[s->share_count++];
}

static void follow_group(saver *s, const struct krc_event *event)
{
    struct share *share = share_of(s, event->topic, event->partition);
    s->must_review = true;
    share->is_revoked = event->type == KRC_EVENT_REVOKED; /* it is ours until the next poll */
    if (share->is_revoked)
        return;
    if (share->state == UNSAVED)
        saver_retry(s, "the partition has moved to another member");
    share->state = event->type == KRC_EVENT_ASSIGNED ? UNPLACED : GONE;
    share->stuck_since_ms = 0;
}

/* ---- Saving ---------------------------------------------------------------------------------- */

/* Adds a partition to the transaction.  If it is not placed, it will deliver the same again later. */
static bool admit(saver *s, const char *topic, int32_t partition)
{
    struct share *share = share_of(s, topic, partition);
    if (share->state != PLACED && share->state != UNSAVED)
        return false;
    share->state = UNSAVED;
    if (!s->in_transaction)
        s->begin_at_ms = monotonic_ms() + INTERVAL_MS;
    begin(s);
    return s->failure == NO_FAILURE;
}

/* A negative `to` is unknown. */
static void insert_loss(saver *s, const struct krc_event *e, const char *reason, int64_t from,
                        int64_t to)
{
    saver_execute(s,
                  "INSERT INTO krc_losses (group_id, topic, partition_id, from_offset, to_offset, "
                  "reason, message) VALUES ($1, $2, $3, $4, $5, $6, $7)",
                  SAVER_VALUES(KEY_OF(e), saver_integer(from),
                               to < 0 ? saver_string(NULL) : saver_integer(to),
                               saver_string(reason), saver_string(e->message)));
}

static void record_loss(saver *s, const struct krc_event *e)
{
    if (e->type == KRC_EVENT_TRUNCATED)
        insert_loss(s, e, "truncated", e->to, -1);
    else if (e->type == KRC_EVENT_RECREATED)
        insert_loss(s, e, "recreated", e->from, -1);
    else if (e->type != KRC_EVENT_INCOMPLETE && e->from < e->to)
        insert_loss(s, e, e->type == KRC_EVENT_RESET ? "deleted" : krc_event_name(e->type), e->from,
                    e->to);
    if (e->type == KRC_EVENT_RECREATED && e->to > 0)
        insert_loss(s, e, "deleted", 0, e->to);
    if (s->options.lost != NULL)
        s->options.lost(s, e, s->options.arg);
    s->has_losses = true;
}

/* It takes all events even after a failure, because none of them may outlive a seek. */
static void take_events(saver *s)
{
    for (struct krc_event e; krc_event_next(s->member, &e) == 1;)
        if (e.type == KRC_EVENT_ASSIGNED || e.type == KRC_EVENT_REVOKED ||
            e.type == KRC_EVENT_FENCED)
            follow_group(s, &e);
        else if (e.type != KRC_EVENT_NOTE && e.type != KRC_EVENT_CAUGHT_UP && e.from >= 0 &&
                 admit(s, e.topic, e.partition))
            record_loss(s, &e);
}

static bool is_stopped(const saver *s)
{
    return s->options.stop != NULL && *s->options.stop;
}

/* Responses arrive meanwhile, so that the next transaction gets all their records. */
static void wait_until(saver *s, int64_t end_ms)
{
    while (monotonic_ms() < end_ms && !is_stopped(s)) {
        usleep(20 * 1000);
        (void)!krc_keep_alive(s->member, NULL); /* the next poll reports a failure */
    }
}

static void handle_batch(saver *s, krc_batch *batch, const struct krc_batch_info *info)
{
    s->options.handle(s, batch, s->options.arg);
    size_t len = strlen(s->why);
    if (s->failure == FINAL)
        snprintf(s->why + len, sizeof s->why - len, " (in the batch at offset %lld of %s-%d)",
                 (long long)info->base_offset, info->topic, (int)info->partition);
}

/* Passes batches to the handler until the transaction is full, or no more are there.  Returns the
 * result of the last poll. */
static int gather(saver *s)
{
    struct krc_position position = {0};
    int rc = 1, count = 0;
    while (rc == 1 && count < s->options.records && !s->must_review && s->failure == NO_FAILURE) {
        struct krc_batch_info info;
        krc_batch *batch;
        rc = krc_poll(s->member, s->in_transaction ? 0 : INTERVAL_MS, &batch);
        take_events(s);
        if (rc != 1)
            break;
        krc_batch_info(batch, &info);
        count += info.records;
        if (admit(s, info.topic, info.partition))
            handle_batch(s, batch, &info);
        krc_release(batch);
        if (krc_position(s->member, info.topic, info.partition, &position) < 0)
            position.lag = 0;
    }
    if (count >= s->options.records || position.lag != 0)
        s->begin_at_ms = 0; /* a backlog does not wait */
    return rc;
}

/* With `all`, it also moves the rows of partitions that have only passed markers and aborted records. */
static void save(saver *s, bool all)
{
    bool has_updated = false;
    FOR_EACH_SHARE (s) {
        struct row next = share->seen;
        if ((share->state != UNSAVED && !(all && share->state == PLACED)) ||
            !KAFKA(krc_checkpoint, s->member, next.topic, next.partition, &next.at))
            continue;
        if (share->state == PLACED && is_same_checkpoint(&next.at, &share->seen.at))
            continue;
        share->state = UNSAVED;
        begin(s);
        saver_execute(s, has_updated ? "" : BEFORE_UPDATE, NULL);
        has_updated = true;
        write_row(s, &next, &share->seen);
        share->written = next;
    }
    commit(s);
    FOR_EACH_SHARE (s) {
        if (share->state == UNSAVED && s->failure == NO_FAILURE)
            *share =
                (struct share){share->written, .state = PLACED, .is_revoked = share->is_revoked};
    }
}

/* ---- The loop -------------------------------------------------------------------------------- */

/* An operator may have changed the rows, or the database may have failed over to an older state. */
static void review(saver *s)
{
    prepare_tables(s);
    read_rows(s);
    FOR_EACH_SHARE (s) {
        if (share->state == PLACED && s->failure == NO_FAILURE && has_changed(s, &share->seen))
            share->state = UNPLACED;
    }
    FOR_EACH_SHARE (s) {
        if (share->state == UNPLACED && !share->is_revoked && s->failure == NO_FAILURE)
            place_topic(s, &share->seen);
    }
    copy_to_group(s);
    s->must_review = false;
    s->review_at_ms = monotonic_ms() + REVIEW_MS;
}

/* Returns whether a failure was only that of a late member, which has met a unique key. */
static bool was_overtaken(saver *s)
{
    char why[sizeof s->why];
    bool has_moved = false;
    memcpy(why, s->why, sizeof why);
    s->failure = NO_FAILURE;
    read_rows(s);
    FOR_EACH_SHARE (s) {
        has_moved |=
            s->failure == NO_FAILURE && share->state == UNSAVED && has_changed(s, &share->seen);
    }
    memcpy(s->why, why, sizeof why);
    s->failure = FINAL;
    return has_moved;
}

/* Each partition has its own clock, so that the success of others cannot hide one that is stuck. */
static void recover(saver *s)
{
    int64_t now_ms = monotonic_ms();
    reset_connection(s);
    s->in_transaction = false;
    if (s->failure == FINAL && !was_overtaken(s))
        return;
    if (s->failing_since_ms == 0)
        s->failing_since_ms = now_ms;
    int64_t since_ms = s->failing_since_ms;
    FOR_EACH_SHARE (s) {
        if (share->state != UNSAVED)
            continue;
        share->state = UNPLACED;
        share->stuck_since_ms = share->stuck_since_ms != 0 ? share->stuck_since_ms : now_ms;
        since_ms = share->stuck_since_ms < since_ms ? share->stuck_since_ms : since_ms;
    }
    if (now_ms - since_ms > (int64_t)s->options.retry_seconds * 1000)
        return;
    if (now_ms == since_ms || now_ms - since_ms >= PAUSE_MAX_MS)
        fprintf(stderr, "%s; trying again\n", s->why);
    s->failure = NO_FAILURE;
    s->must_review = true;
    s->begin_at_ms = now_ms + (now_ms - since_ms < PAUSE_MAX_MS ? now_ms - since_ms : PAUSE_MAX_MS);
}

/* Returns whether the run is over. */
static bool run_round(saver *s)
{
    wait_until(s, s->begin_at_ms);
    take_events(s);
    bool is_last = is_stopped(s);
    int rc = is_last ? KRC_OK : gather(s);
    krc_error poll_error = *krc_last_error(s->member);
    bool is_due =
        is_last || s->must_review || krc_ended(s->member) || monotonic_ms() >= s->review_at_ms;
    save(s, is_due);
    bool is_broken = rc < 0 && krc_error_level(&poll_error) <= KRC_LEVEL_ERROR;
    if (is_due && s->failure == NO_FAILURE)
        review(s);
    bool has_failed = s->failure != NO_FAILURE;
    if (has_failed)
        recover(s);
    else
        s->failing_since_ms = 0;
    if (is_broken) /* a member must not keep a partition that it cannot read */
        set_failure(s, FINAL, "%s: %s", krc_code_name(rc), poll_error.message);
    FOR_EACH_SHARE (s) {
        share->state = share->is_revoked ? GONE : share->state;
    }
    return is_last || s->failure != NO_FAILURE || (!has_failed && krc_ended(s->member));
}

static void print_line(void *unused, enum krc_level level, const char *line)
{
    (void)unused;
    if (level <= KRC_LEVEL_INFO)
        fprintf(stderr, "%s\n", line);
}

static const char *property(const saver *s, const char *name, const char *otherwise)
{
    const char *value = krc_config_get(s->options.config, name);
    return value != NULL && value[0] != '\0' ? value : otherwise;
}

/*
 * auto.offset.reset chooses only the first start.  Afterwards, "earliest" would repeat a truncated log,
 * and "latest" would skip records that are still there.  "none" starts at the beginning, and stops at a loss.
 */
static void join_group(saver *s)
{
    char policy[64];
    size_t count = 0;
    snprintf(policy, sizeof policy, "%s", property(s, "auto.offset.reset", "nearest"));
    bool stops = strcasecmp(policy, "none") == 0 || strcasecmp(policy, "error") == 0;
    const char *const settings[][2] = {{"auto.offset.reset", stops ? "none" : "nearest"},
                                       {"commit.manual", "true"},
                                       {"enable.auto.commit", "false"},
                                       {"heartbeat.thread", "true"},
                                       {"rebalance.sets", "false"},
                                       {"group.id", s->group}};
    krc_config_set_log(s->options.config, print_line, NULL);
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        (void)KAFKA(krc_config_set, s->options.config, settings[i][0], settings[i][1]);
    while (s->options.topics[count] != NULL)
        count++;
    if (KAFKA(krc_open, &s->member, s->options.config) &&
        KAFKA(krc_join, s->member, s->options.topics, count))
        krc_swap_timeout(s->member, GROUP_TIMEOUT_MS);
    (void)KAFKA(krc_config_set, s->options.config, "auto.offset.reset",
                stops ? "earliest" : policy);
}

int saver_run(const struct saver_options *options)
{
    saver state = {*options, .must_review = true, .shares = resized(NULL, 0, 0)}, *s = &state;
    s->options.records = options->records > 0 ? options->records : 500;
    s->options.retry_seconds = options->retry_seconds > 0 ? options->retry_seconds : 60;
    s->has_cluster = property(s, "bootstrap.servers", NULL) != NULL;
    int len = snprintf(s->group, sizeof s->group, "%s",
                       property(s, "group.id", s->has_cluster ? "" : "default"));
    if (len == 0 || (size_t)len >= sizeof s->group)
        saver_fail(s, "set group.id, with at most 255 bytes: it names the rows in krc_checkpoints");
    join_group(s);
    for (bool is_over = s->failure != NO_FAILURE; !is_over;)
        is_over = run_round(s);
    if (s->failure != NO_FAILURE) {
        fprintf(stderr, "%s\n", s->why);
        copy_to_group(s);
    }
    if (s->member != NULL)
        (void)!krc_leave(s->member, NULL); /* or else its session expires */
    krc_close(s->member);
    release_connection(s);
    free(s->shares);
    free(s->rows);
    return s->failure != NO_FAILURE ? 1 : s->has_losses ? 3 : 0;
}
