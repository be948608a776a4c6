/*
 * Members of a group count each record exactly once, in a database that they share.  The group only
 * assigns the partitions: the offsets are in the application's own table, beside its results.  SQLite
 * stands for any database.
 *
 *     member_database TOPIC totals.db bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...
 */
#include <sqlite3.h>

#include "service.h"

static sqlite3 *db;

/* Runs a statement, and frees it.  `*number` gets the first column of its row, if there is one. */
static int run(char *sql, int64_t *number, krc_error *error)
{
    sqlite3_stmt *statement = NULL;
    int rc = sql != NULL ? sqlite3_prepare_v2(db, sql, -1, &statement, NULL) : SQLITE_NOMEM;
    while (statement != NULL && (rc = sqlite3_step(statement)) == SQLITE_ROW && number != NULL)
        *number = sqlite3_column_int64(statement, 0);
    rc = rc == SQLITE_DONE ? KRC_OK : fail(error, KRC_E_STORE, sqlite3_errmsg(db));
    sqlite3_finalize(statement);
    sqlite3_free(sql);
    return rc;
}

static int open_database(const char *path, krc_error *error)
{
    if (sqlite3_open(path, &db) != SQLITE_OK)
        return fail(error, KRC_E_STORE, sqlite3_errmsg(db));
    sqlite3_busy_timeout(db, 60000);
    int rc = run(sqlite3_mprintf("CREATE TABLE IF NOT EXISTS topics (topic PRIMARY KEY, id)"), NULL,
                 error);
    if (rc < 0)
        return rc;
    return run(sqlite3_mprintf("CREATE TABLE IF NOT EXISTS totals (topic, partition, next_offset, "
                               "records, PRIMARY KEY (topic, partition))"),
               NULL, error);
}

static int seek_to_database(krc *consumer, const char *topic, int partition, krc_error *error)
{
    int64_t offset = KRC_EARLIEST;
    int rc =
        run(sqlite3_mprintf("SELECT next_offset FROM totals WHERE topic = %Q AND partition = %d",
                            topic, partition),
            &offset, error);
    return rc < 0 ? rc : krc_seek(consumer, topic, partition, offset, error);
}

/* The table's offsets mean nothing in a new topic of the same name.  Old brokers have no ids. */
static int check_topic(const krc_batch *batch, const char *topic, krc_error *error)
{
    const struct krc_uuid *id = krc_batch_topic_id(batch);
    char hex[2 * sizeof id->bytes + 1];
    int64_t is_same = -1;
    for (size_t i = 0; i < sizeof id->bytes; i++)
        snprintf(hex + 2 * i, 3, "%02x", id->bytes[i]);
    if (hex[strspn(hex, "0")] == '\0')
        return KRC_OK;
    int rc = run(sqlite3_mprintf("SELECT id = %Q FROM topics WHERE topic = %Q", hex, topic),
                 &is_same, error);
    if (rc >= 0 && is_same < 0)
        rc = run(sqlite3_mprintf("INSERT OR IGNORE INTO topics VALUES (%Q, %Q)", topic, hex), NULL,
                 error);
    if (rc >= 0 && is_same == 0)
        return fail(error, KRC_E_RECREATED,
                    "the topic was recreated: to count the new one, delete its rows in the tables "
                    "topics and totals");
    return rc;
}

/* A former owner may still be writing.  So the result and the offset change together, and only if
 * nobody has counted these records yet. */
static int count(krc *consumer, krc_batch *batch, krc_error *error)
{
    struct krc_batch_info info;
    struct krc_record first;
    krc_batch_info(batch, &info);
    if (krc_next(batch, &first) != 1)
        return KRC_OK;
    int rc = check_topic(batch, info.topic, error);
    if (rc < 0)
        return rc;
    rc = run(sqlite3_mprintf("INSERT INTO totals VALUES (%Q, %d, %lld, %d) "
                             "ON CONFLICT (topic, partition) DO UPDATE "
                             "SET next_offset = excluded.next_offset, "
                             "records = records + excluded.records WHERE next_offset <= %lld",
                             info.topic, (int)info.partition, (long long)info.next_offset,
                             (int)info.records, (long long)first.offset),
             NULL, error);
    if (rc >= 0 && sqlite3_changes(db) == 0)
        return seek_to_database(consumer, info.topic, info.partition, error);
    return rc;
}

int main(int argc, char **argv)
{
    /* If the log no longer has an offset of the table, a person must decide. */
    const char *const own[] = {"heartbeat.thread=true", "auto.offset.reset=none", NULL};
    krc *consumer = NULL;
    krc_error error;
    if (argc < 3) {
        fprintf(stderr, "usage: %s TOPIC DATABASE NAME=VALUE...\n", argv[0]);
        return 2;
    }
    int rc = open_database(argv[2], &error);
    if (rc >= 0)
        rc = join(&consumer, argv[1], own, argv + 3, &error);
    while (rc >= 0 && !stopped && !krc_ended(consumer)) {
        krc_batch *batch;
        rc = poll_batch(consumer, &batch, &error);
        for (struct krc_event event; rc >= 0 && next_event(consumer, &event);)
            if (event.type == KRC_EVENT_ASSIGNED)
                rc = seek_to_database(consumer, event.topic, event.partition, &error);
        if (rc >= 0 && batch != NULL)
            rc = count(consumer, batch, &error);
        krc_release(batch); /* never acknowledged, so krc commits nothing */
    }
    sqlite3_close(db);
    return finish(consumer, rc, &error);
}
