/*
 * Counts the records of a topic in the application's own SQLite database, and commits the offsets
 * in the same transaction, so that each record is counted exactly once, however the program ends.
 *
 *     own_database HOST:PORT|LOG-FOLDER TOPIC totals.db [--follow]
 *
 * It stops at the present end of the topic.  With --follow, it reads a cluster until it is killed.
 */
#include <krc.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

static int fail(krc_error *error, int code, const char *message)
{
    snprintf(error->message, sizeof error->message, "%s", message);
    return error->code = code;
}

/* Prints events.  Returns whether one of them means that records are missing, or may be. */
static bool print_events(krc *consumer)
{
    struct krc_event event;
    bool incomplete = false;
    while (krc_event_next(consumer, &event) == 1) {
        if (event.type == KRC_EVENT_CAUGHT_UP || event.type == KRC_EVENT_ASSIGNED)
            continue;
        fprintf(stderr, "%s-%d: %s\n", event.topic, (int)event.partition, event.message);
        incomplete |= event.type != KRC_EVENT_NOTE;
    }
    return incomplete;
}

static int run_sql(sqlite3 *db, const char *sql, krc_error *error)
{
    if (sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK)
        return KRC_OK;
    snprintf(error->message, sizeof error->message, "%s: %s", sql, sqlite3_errmsg(db));
    return error->code = KRC_E_STORE;
}

/* Commits the sums of a batch together with its offset. */
static int count(sqlite3 *db, krc *consumer, krc_batch *batch, krc_error *error)
{
    struct krc_batch_info info;
    struct krc_record record;
    long long records = 0, bytes = 0;
    krc_batch_info(batch, &info);
    while (krc_next(batch, &record) == 1) {
        records++;
        bytes += (long long)record.value.len;
    }
    krc_done(batch); /* this takes effect only with the transaction below */
    char *sql = sqlite3_mprintf("INSERT INTO totals VALUES (%Q, %d, %lld, %lld) "
                                "ON CONFLICT (topic, partition) DO UPDATE "
                                "SET records = records + excluded.records, "
                                "bytes = bytes + excluded.bytes",
                                info.topic, (int)info.partition, records, bytes);
    int rc = sql == NULL ? fail(error, KRC_E_NOMEM, "out of memory")
                         : run_sql(db, "BEGIN IMMEDIATE", error);
    if (rc >= 0)
        rc = run_sql(db, sql, error);
    if (rc >= 0)
        rc = krc_commit(consumer, error);
    if (rc >= 0)
        rc = run_sql(db, "COMMIT", error);
    sqlite3_free(sql);
    return rc;
}

static int assign(krc *consumer, const char *topic, bool follows, krc_error *error)
{
    struct krc_partition p;
    int count = 0, rc = krc_load_topics(consumer, &topic, 1, error);
    if (rc >= 0 && follows) /* a subscription also finds partitions that are added later */
        return krc_subscribe(consumer, topic, KRC_STORED, KRC_NO_END, error);
    for (size_t i = 0; rc >= 0 && krc_source_partition(consumer, i, &p); i++)
        if (strcmp(p.topic, topic) == 0) {
            rc = krc_assign(consumer, topic, p.partition, KRC_STORED, KRC_PRESENT_END, error);
            count++;
        }
    return rc < 0 || count > 0 ? rc : fail(error, KRC_E_NOT_FOUND, "no such topic");
}

static int read_all(sqlite3 *db, krc *consumer, bool *incomplete, krc_error *error)
{
    while (!krc_ended(consumer)) {
        krc_batch *batch;
        int rc = krc_poll(consumer, 1000, &batch);
        *incomplete |= print_events(consumer);
        if (rc < 0) {
            *error = *krc_last_error(consumer);
            return rc;
        }
        if (rc == 1 && (rc = count(db, consumer, batch, error)) < 0)
            return rc; /* closing the database rolls its transaction back */
    }
    return krc_commit(consumer, error); /* markers, aborted records or a reset at the end */
}

static int run(sqlite3 *db, char **argv, bool *incomplete, krc_error *error)
{
    krc *consumer = NULL;
    krc_config *config = krc_config_new();
    if (config == NULL)
        return fail(error, KRC_E_NOMEM, "out of memory");
    const char *source = strchr(argv[1], '/') != NULL ? "log.dirs" : "bootstrap.servers";
    int rc = krc_config_set(config, source, argv[1], error);
    if (rc >= 0) /* otherwise a batch, and so a transaction, often has a single record */
        rc = krc_config_set(config, "batch.merge.records", "500", error);
    if (rc >= 0)
        rc = krc_open(&consumer, config, error);
    if (rc >= 0)
        rc = krc_store_sqlite_attach(consumer, db, error);
    if (rc >= 0)
        rc = assign(consumer, argv[2], argv[4] != NULL, error);
    if (rc >= 0)
        rc = read_all(db, consumer, incomplete, error);
    krc_close(consumer);
    krc_config_free(config);
    return rc;
}

static int print_total(void *arg, int columns, char **values, char **names)
{
    (void)arg;
    (void)columns;
    (void)names;
    printf("%s-%s: %s records, %s bytes\n", values[0], values[1], values[2], values[3]);
    return 0;
}

static int print_totals(sqlite3 *db, krc_error *error)
{
    if (sqlite3_exec(db, "SELECT * FROM totals ORDER BY 1, 2", print_total, NULL, NULL) !=
        SQLITE_OK)
        return fail(error, KRC_E_STORE, sqlite3_errmsg(db));
    return fflush(stdout) != 0 || ferror(stdout) ? fail(error, KRC_E_IO, "cannot write") : KRC_OK;
}

int main(int argc, char **argv)
{
    krc_error error;
    sqlite3 *db = NULL;
    bool incomplete = false;
    if (argc != 4 && (argc != 5 || strcmp(argv[4], "--follow") != 0)) {
        fprintf(stderr, "usage: %s HOST:PORT|LOG-FOLDER TOPIC DATABASE [--follow]\n", argv[0]);
        return 2;
    }
    int rc = sqlite3_open(argv[3], &db) == SQLITE_OK
                 ? KRC_OK
                 : fail(&error, KRC_E_STORE, sqlite3_errmsg(db));
    if (rc >= 0)
        sqlite3_busy_timeout(db, 60000); /* krc offsets, or a report, may be reading it */
    if (rc >= 0)
        rc = run_sql(db,
                     "CREATE TABLE IF NOT EXISTS totals (topic, partition, records, bytes, "
                     "PRIMARY KEY (topic, partition))",
                     &error);
    if (rc >= 0)
        rc = run(db, argv, &incomplete, &error);
    if (rc >= 0)
        rc = print_totals(db, &error);
    if (rc < 0)
        fprintf(stderr, "%s: %s\n", krc_code_name(rc), error.message);
    sqlite3_close(db);
    return rc < 0 ? 1 : incomplete ? 3 : 0;
}
