/*
 * A member of a consumer group that decodes Avro, Protobuf or JSON, and puts the JSON into SQLite.
 * It sets bad records aside, waits while the schema registry is down, and stops at a schema that
 * krc cannot use.
 *
 *     json_database TOPIC DATABASE bootstrap.servers=HOST:PORT group.id=GROUP \
 *         decode.value=avro schema.registry.url=URL [NAME=VALUE]...
 *     sqlite3 DATABASE "SELECT json_extract(json, '$.item') FROM records"
 */
#include <sqlite3.h>

#include "service.h"

/* A record that is delivered again replaces its own row.  A recreated topic has another id. */
#define CREATE_TABLE                                                                        \
    "CREATE TABLE IF NOT EXISTS records (topic, topic_id, partition, offset, json, error, " \
    "bytes, PRIMARY KEY (topic, topic_id, partition, offset))"
#define INSERT_ROW "INSERT OR REPLACE INTO records VALUES (?, ?, ?, ?, ?, ?, ?)"

static sqlite3 *db;
static sqlite3_stmt *insert;
static krc_decoder *decoder;

static int check_sql(int result, krc_error *error)
{
    return result == SQLITE_OK ? KRC_OK : fail(error, KRC_E_STORE, sqlite3_errmsg(db));
}

static int run_sql(const char *sql, krc_error *error)
{
    return check_sql(sqlite3_exec(db, sql, NULL, NULL, NULL), error);
}

/* A bad record gets `error` and `bytes` instead of `json`.  A tombstone gets none of the three. */
static int save_record(const krc_batch *batch, const struct krc_record *record, krc_error *error)
{
    struct krc_batch_info info;
    const char *json;
    krc_batch_info(batch, &info);
    int rc = krc_decode_value(decoder, &info, record, &json, error);
    bool is_bad = rc == KRC_E_CORRUPT && krc_error_kind(error) != KRC_KIND_UNUSABLE_SCHEMA;
    if (rc < 0 && !is_bad)
        return rc; /* the record may be sound */
    if (is_bad)
        fprintf(stderr, "%s\n", error->message);
    bool has_failed =
        sqlite3_bind_text(insert, 1, info.topic, -1, SQLITE_STATIC) ||
        sqlite3_bind_blob(insert, 2, krc_batch_topic_id(batch), sizeof(struct krc_uuid),
                          SQLITE_STATIC) ||
        sqlite3_bind_int(insert, 3, info.partition) ||
        sqlite3_bind_int64(insert, 4, record->offset) ||
        sqlite3_bind_text(insert, 5, json, -1, SQLITE_STATIC) ||
        sqlite3_bind_text(insert, 6, is_bad ? error->message : NULL, -1, SQLITE_STATIC) ||
        sqlite3_bind_blob64(insert, 7, is_bad ? record->value.data : NULL, record->value.len,
                            SQLITE_STATIC) ||
        sqlite3_step(insert) != SQLITE_DONE;
    return check_sql(has_failed ? SQLITE_ERROR : sqlite3_reset(insert), error);
}

static int save_batch(krc_batch *batch, krc_error *error)
{
    int rc = run_sql("BEGIN", error);
    for (struct krc_record record; rc >= 0 && krc_next(batch, &record) == 1;)
        rc = save_record(batch, &record, error);
    if (rc >= 0 && (rc = run_sql("COMMIT", error)) >= 0) {
        krc_done(batch);
        return KRC_OK;
    }
    krc_retry(batch);
    if (rc != KRC_E_TIMEOUT && rc != KRC_E_INTERRUPTED)
        return rc;
    fprintf(stderr, "%s\n", error->message);
    return run_sql("ROLLBACK", error);
}

static bool is_stopped(void *arg)
{
    (void)arg;
    return stopped;
}

static int open_decoder(char **settings, krc_error *error)
{
    krc_config *config = krc_config_new();
    if (config == NULL)
        return fail(error, KRC_E_NOMEM, "out of memory");
    krc_config_set_log(config, log_line, NULL);
    krc_config_set_interrupt(config, is_stopped, NULL);
    int rc = set_all(config, (const char *const *)settings, error);
    if (rc >= 0)
        rc = krc_decoder_new(&decoder, config, error);
    krc_config_free(config);
    return rc;
}

static int open_database(const char *path, krc_error *error)
{
    int rc = check_sql(sqlite3_open(path, &db), error);
    if (rc >= 0)
        rc = run_sql("PRAGMA busy_timeout = 60000; " CREATE_TABLE, error);
    return rc < 0 ? rc : check_sql(sqlite3_prepare_v2(db, INSERT_ROW, -1, &insert, NULL), error);
}

int main(int argc, char **argv)
{
    /* Each batch is one transaction, so small batches are merged. */
    const char *const own[] = {"enable.auto.commit=true", "heartbeat.thread=true",
                               "batch.merge.records=500", NULL};
    krc *consumer = NULL;
    krc_error error;
    if (argc < 3) {
        fprintf(stderr, "usage: %s TOPIC DATABASE NAME=VALUE...\n", argv[0]);
        return 2;
    }
    int rc = open_decoder(argv + 3, &error);
    if (rc >= 0)
        rc = open_database(argv[2], &error);
    if (rc >= 0)
        rc = join(&consumer, argv[1], own, argv + 3, &error);
    while (rc >= 0 && !stopped && !krc_ended(consumer)) {
        krc_batch *batch;
        rc = poll_batch(consumer, &batch, &error);
        for (struct krc_event event; next_event(consumer, &event);)
            continue; /* no batch is out, so a rebalance needs nothing from this program */
        if (rc == 1)
            rc = save_batch(batch, &error);
    }
    krc_decoder_free(decoder);
    sqlite3_finalize(insert);
    sqlite3_close(db);
    return finish(consumer, rc, &error);
}
