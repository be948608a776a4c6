/*
 * Reads and writes the table "topic_schemas", which exists only where records name the schemas of
 * their columns.  The texts are in "file_schemas".
 */
#include "store_tables/layouts.h"

#include "store/private.h"

static const char layouts_table[] =
    "CREATE TABLE IF NOT EXISTS topic_schemas ( -- the columns that a topic's partitions share\n"
    "  topic TEXT NOT NULL,\n"
    "  version INT NOT NULL,\n"
    "  schema TEXT NOT NULL,          -- an id in file_schemas\n"
    "  PRIMARY KEY (topic, version)\n"
    ") STRICT, WITHOUT ROWID";

static int prepare_for_topic(struct krc_store *store, const char *sql, const char *topic,
                             sqlite3_stmt **statement)
{
    int step = sqlite3_prepare_v2(store->db, sql, -1, statement, NULL);
    return step == SQLITE_OK ? sqlite3_bind_text(*statement, 1, topic, -1, SQLITE_STATIC) : step;
}

static int end_layout_query(struct krc_store *store, sqlite3_stmt *statement, int step, int rc,
                            krc_error *error)
{
    if (step != SQLITE_ROW && step != SQLITE_DONE)
        rc = krc_store_fail(store, error, "use the columns of a topic");
    sqlite3_finalize(statement);
    return rc;
}

/* Reads and checks a layout's id and text, which are the first two columns of the row. */
static int read_id_and_text(struct krc_store *store, sqlite3_stmt *row, struct krc_checksum *id,
                            const char **text, krc_error *error)
{
    bool is_id = krc_checksum_parse((const char *)sqlite3_column_text(row, 0), id);
    *text = (const char *)sqlite3_column_text(row, 1);
    if (sqlite3_errcode(store->db) == SQLITE_NOMEM)
        return krc_store_fail(store, error, "use the columns of a topic");
    if (is_id && (!id->is_known || *text == NULL || krc_columns_id(*text).value == id->value))
        return KRC_OK;
    return krc_store_fail_damaged(store, error, "invalid row in the table file_schemas");
}

static int take_layout_row(struct krc_store *store, sqlite3_stmt *row,
                           struct krc_stored_layout *layout, krc_error *error)
{
    struct krc_checksum id;
    const char *text;
    KRC_TRY(read_id_and_text(store, row, &id, &text, error));
    layout->version = sqlite3_column_int64(row, 2);
    if (text == NULL || layout->version < 1 || layout->version > INT32_MAX)
        return krc_store_fail_damaged(store, error, "invalid row in the table topic_schemas");
    layout->text.len = 0;
    return krc_buffer_append(&layout->text, text, strlen(text) + 1, error);
}

int krc_store_load_layout(struct krc_store *store, const char *topic,
                          struct krc_stored_layout *layout, krc_error *error)
{
    static const char sql[] =
        "SELECT schema, columns, version FROM topic_schemas LEFT JOIN file_schemas ON id = schema"
        " WHERE topic = ? ORDER BY version DESC LIMIT 1";
    sqlite3_stmt *row = NULL;
    layout->version = 0;
    KRC_TRY(krc_store_create(store, layouts_table, "create the tables", error));
    KRC_TRY(krc_store_require(store, "('topic_schemas'), ('file_schemas')", error));
    int step = prepare_for_topic(store, sql, topic, &row), rc = KRC_OK;
    if (step == SQLITE_OK && (step = sqlite3_step(row)) == SQLITE_ROW)
        rc = take_layout_row(store, row, layout, error);
    return end_layout_query(store, row, step, rc, error);
}

static int insert_layout(struct krc_store *store, const char *topic, int64_t version,
                         const char *text, krc_error *error)
{
    struct krc_stored_file file = {.columns = text, .schema = krc_columns_id(text)};
    sqlite3_stmt *insert = NULL;
    char sql[100];
    KRC_TRY(krc_store_put_columns(store, &file, error));
    sqlite3_snprintf(sizeof sql, sql, "INSERT INTO topic_schemas VALUES (?, %lld, %Q)",
                     (long long)version, krc_checksum_text(file.schema).text);
    int step = prepare_for_topic(store, sql, topic, &insert);
    return end_layout_query(store, insert, step == SQLITE_OK ? sqlite3_step(insert) : step, KRC_OK,
                            error);
}

int krc_store_put_layout(struct krc_store *store, const char *topic, int64_t version,
                         const char *text, krc_error *error)
{
    KRC_TRY(krc_store_begin(store, error));
    return krc_store_end(store, insert_layout(store, topic, version, text, error), error);
}

int krc_store_each_file_layout(struct krc_store *store, const char *topic, krc_file_layout_fn *each,
                               void *arg, krc_error *error)
{
    static const char sql[] =
        "SELECT schema, coalesce(f.columns, s.columns) FROM sinks"
        " CROSS JOIN files f USING (topic, partition, history) LEFT JOIN file_schemas s ON id = "
        "schema"
        " WHERE topic = ? AND first_offset = file_offset AND coalesce(schema, f.columns) NOT NULL"
        " GROUP BY 1, 2 ORDER BY max(history) DESC, min(partition)";
    sqlite3_stmt *row = NULL;
    struct krc_checksum id;
    const char *text;
    int step = prepare_for_topic(store, sql, topic, &row), rc = KRC_OK;
    if (step == SQLITE_OK)
        while (rc >= 0 && (step = sqlite3_step(row)) == SQLITE_ROW)
            if ((rc = read_id_and_text(store, row, &id, &text, error)) >= 0)
                rc = each(arg, id, text, error);
    return end_layout_query(store, row, step, rc, error);
}
