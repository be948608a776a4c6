/* Reads and writes the positions and settings of a replay's sink. */
#include "store_tables/sinks.h"

#include "store/query.h"

int krc_store_load_sink(struct krc_store *store, const char *topic, int32_t partition,
                        struct krc_stored_sink *sink, krc_error *error)
{
    struct krc_sql_query q =
        krc_sql_prepare(store, KRC_LOAD_SINK,
                        "SELECT history, file_offset, length, max_timestamp_ms FROM @sinks"
                        " WHERE topic = ? AND partition = ? ORDER BY history DESC LIMIT 1");
    krc_sql_bind_partition(&q, NULL, topic, partition);
    int rc = krc_sql_step(&q, "read a sink", error), valid = KRC_OK;
    struct krc_row_key key = {NULL, topic, partition};
    if (rc == 1)
        valid = krc_store_check_row(store, q.statement, KRC_SINKS_ROW, 0, &key, error);
    if (valid < 0)
        rc = valid;
    if (rc == 1)
        *sink = (struct krc_stored_sink){
            .history = sqlite3_column_int(q.statement, 0),
            .file_offset = sqlite3_column_int64(q.statement, 1),
            .length = sqlite3_column_int64(q.statement, 2),
            .max_timestamp_ms = krc_sql_known(q.statement, 3),
        };
    krc_sql_finish(&q);
    return rc;
}

int krc_store_put_sink(struct krc_store *store, const char *topic, int32_t partition,
                       const struct krc_stored_sink *sink, krc_error *error)
{
    struct krc_sql_query q =
        krc_sql_prepare(store, KRC_PUT_SINK,
                        "REPLACE INTO @sinks (topic, partition, history, file_offset, length,"
                        " max_timestamp_ms) VALUES (?,?,?,?,?,?)");
    krc_sql_bind_partition(&q, NULL, topic, partition);
    krc_sql_bind_number(&q, sink->history);
    krc_sql_bind_number(&q, sink->file_offset);
    krc_sql_bind_number(&q, sink->length);
    krc_sql_bind_known(&q, sink->max_timestamp_ms);
    return krc_sql_run(&q, "write a sink", error);
}

/* The loaded values need no validation, because they only affect when output files are rotated. */
/* Only outputs that rotate by time have this table, so it needs no new version of the store. */
static const char late_batches_schema[] =
    "CREATE TABLE IF NOT EXISTS late_batches ( -- for rotation by time\n"
    "  topic TEXT NOT NULL,\n"
    "  partition INT NOT NULL,\n"
    "  newest_ms INT,                 -- of the stray batches that were written last\n"
    "  doubt INT NOT NULL,            -- how many more must be in order to set the time\n"
    "  wrong_ms INT NOT NULL,         -- last found to be too new; 0: none\n"
    "  PRIMARY KEY (topic, partition)\n"
    ") STRICT, WITHOUT ROWID";

int krc_store_create_late_batches(struct krc_store *store, krc_error *error)
{
    return krc_store_create(store, late_batches_schema, "create the tables", error);
}

int krc_store_load_late_batches(struct krc_store *store, const char *topic, int32_t partition,
                                struct krc_late_batches *late, krc_error *error)
{
    struct krc_sql_query q = krc_sql_prepare(
        store, KRC_LOAD_LATE,
        "SELECT newest_ms, doubt, wrong_ms FROM late_batches WHERE topic = ? AND partition = ?");
    krc_sql_bind_partition(&q, NULL, topic, partition);
    int rc = krc_sql_step(&q, "read a sink", error);
    if (rc == 1)
        *late = (struct krc_late_batches){.newest_ms = krc_sql_known(q.statement, 0),
                                          .wrong_ms = sqlite3_column_int64(q.statement, 2),
                                          .doubt = (uint8_t)sqlite3_column_int(q.statement, 1)};
    krc_sql_finish(&q);
    return rc;
}

int krc_store_put_late_batches(struct krc_store *store, const char *topic, int32_t partition,
                               const struct krc_late_batches *late, krc_error *error)
{
    struct krc_sql_query q =
        krc_sql_prepare(store, KRC_PUT_LATE,
                        "REPLACE INTO late_batches (topic, partition, newest_ms, doubt, wrong_ms)"
                        " VALUES (?,?,?,?, ?)");
    krc_sql_bind_partition(&q, NULL, topic, partition);
    krc_sql_bind_known(&q, late->newest_ms);
    krc_sql_bind_number(&q, late->doubt);
    krc_sql_bind_number(&q, late->wrong_ms);
    return krc_sql_run(&q, "write a sink", error);
}

int krc_store_get_setting(struct krc_store *store, const char *name, const char **value,
                          krc_error *error)
{
    struct krc_sql_query q =
        krc_sql_prepare(store, KRC_GET_SETTING, "SELECT value FROM @settings WHERE name = ?");
    krc_sql_bind_text(&q, name);
    return krc_sql_load_text(&q, "read a setting", value, error);
}

int krc_store_set_setting(struct krc_store *store, const char *name, const char *value,
                          krc_error *error)
{
    struct krc_sql_query q = krc_sql_prepare(store, KRC_SET_SETTING,
                                             "REPLACE INTO @settings (name, value) VALUES (?,?)");
    krc_sql_bind_text(&q, name);
    krc_sql_bind_text(&q, value);
    return krc_sql_run(&q, "write a setting", error);
}
