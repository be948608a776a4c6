/*
 * The SQLite table of records.
 */
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "replay/sink/json.h"
#include "replay/sink/sink.h"

enum { ROW_BYTES = 64 }; /* without key, value and headers: an estimate */

/* One statement inserts many rows, because SQLite then searches its tree once for all of them. */
struct krc_insert {
    struct krc_store *store;
    sqlite3_stmt *statements[KRC_INSERT_ROWS + 1]; /* by number of rows; prepared at first use */
    struct krc_buffer headers;
    bool decodes;
};

/* The journal that undoes one statement of many rows would otherwise be a temporary file. */
#define TABLE(more)                                                                          \
    "PRAGMA temp_store = MEMORY;"                                                            \
    "CREATE TABLE IF NOT EXISTS records(topic TEXT, partition INT, history INT, offset INT," \
    " timestamp INT, timestamp_type TEXT, leader_epoch INT, key BLOB, value BLOB, headers "  \
    "TEXT," more " PRIMARY KEY(topic,partition,history,offset)) WITHOUT ROWID"
#define DECODED_COLUMNS " key_json TEXT, key_error TEXT, value_json TEXT, value_error TEXT,"

/* The parameters that all rows have in common, and those of each. */
enum { TOPIC = 1, PARTITION, HISTORY, TIMESTAMP_TYPE, FIRST_ROW };
enum { OFFSET, TIMESTAMP, LEADER_EPOCH, KEY, VALUE, HEADERS, PER_ROW };

static bool prepare_insert(struct krc_insert *insert, int rows)
{
    char sql[64 + 32 * KRC_INSERT_ROWS];
    char *end = stpcpy(sql, "INSERT INTO records VALUES(?1,?2,?3,?5,?,?4,?,?,?,?");
    end = stpcpy(end, insert->decodes ? ",?,?,?,?)" : ")");
    for (int i = 1; i < rows; i++)
        end = stpcpy(end, ",(?1,?2,?3,?,?,?4,?,?,?,?)");
    return sqlite3_prepare_v3(krc_store_connection(insert->store), sql, -1,
                              SQLITE_PREPARE_PERSISTENT, &insert->statements[rows],
                              NULL) == SQLITE_OK;
}

int krc_insert_open(struct krc_insert **out, struct krc_store *store, bool decodes,
                    krc_error *error)
{
    const char *table = decodes ? TABLE(DECODED_COLUMNS) : TABLE("");
    KRC_TRY(krc_store_require_sinks_table(store, "records", error));
    struct krc_insert *insert = malloc(sizeof *insert);
    if (insert == NULL)
        return krc_fail_nomem(error, sizeof *insert);
    *insert = (struct krc_insert){.store = store, .decodes = decodes};
    sqlite3 *db = krc_store_connection(store);
    int rc = KRC_OK;
    if (sqlite3_exec(db, table, NULL, NULL, NULL) != SQLITE_OK)
        rc = krc_store_fail(store, error, "make the table records");
    else if (!prepare_insert(insert, 1))
        rc = krc_store_fail(store, error, "use the table records, which is not krc's,");
    if (rc < 0) {
        krc_insert_close(insert);
        return rc;
    }
    *out = insert;
    return KRC_OK;
}

void krc_insert_close(struct krc_insert *insert)
{
    if (insert == NULL)
        return;
    for (int rows = 1; rows <= KRC_INSERT_ROWS; rows++)
        sqlite3_finalize(insert->statements[rows]);
    krc_buffer_free(&insert->headers);
    free(insert);
}

static bool bind_number(sqlite3_stmt *s, int i, int64_t number)
{
    return sqlite3_bind_int64(s, i, number) == SQLITE_OK;
}

static bool bind_text(sqlite3_stmt *s, int i, const char *text, size_t len)
{
    return sqlite3_bind_text64(s, i, text, len, SQLITE_STATIC, SQLITE_UTF8) == SQLITE_OK;
}

/* Null bytes are bound as NULL, empty ones as an empty blob. */
static bool bind_bytes(sqlite3_stmt *s, int i, struct krc_bytes bytes)
{
    return sqlite3_bind_blob64(s, i, bytes.data, bytes.len, SQLITE_STATIC) == SQLITE_OK;
}

/* SQLite copies the headers, because the next row uses the same buffer. */
static bool bind_row(sqlite3_stmt *s, int at, const struct krc_record *record,
                     const struct krc_buffer *headers)
{
    return bind_number(s, at + OFFSET, record->offset) &&
           bind_number(s, at + TIMESTAMP, record->timestamp_ms) &&
           (record->leader_epoch < 0 ? sqlite3_bind_null(s, at + LEADER_EPOCH) == SQLITE_OK
                                     : bind_number(s, at + LEADER_EPOCH, record->leader_epoch)) &&
           bind_bytes(s, at + KEY, record->key) && bind_bytes(s, at + VALUE, record->value) &&
           (record->header_count == 0
                ? bind_text(s, at + HEADERS, "[]", 2)
                : sqlite3_bind_text64(s, at + HEADERS, (const char *)headers->data, headers->len,
                                      SQLITE_TRANSIENT, SQLITE_UTF8) == SQLITE_OK);
}

/* Parameters that are not bound are NULL. */
static bool bind_field(sqlite3_stmt *s, int at, const struct krc_decoded_field *field,
                       int64_t *bytes)
{
    if (field->outcome == KRC_NOT_DECODED)
        return true;
    *bytes += (int64_t)field->text.len;
    return bind_text(s, field->outcome == KRC_DECODED ? at : at + 1, (const char *)field->text.data,
                     field->text.len);
}

int krc_insert_decoded(struct krc_insert *insert, const struct krc_decoded *decoded, int64_t *bytes,
                       krc_error *error)
{
    enum { KEY_JSON = FIRST_ROW + PER_ROW, VALUE_JSON = KEY_JSON + 2 };
    sqlite3_stmt *s = insert->statements[1];
    sqlite3_clear_bindings(s); /* those of a row that has failed */
    if (bind_field(s, KEY_JSON, &decoded->key, bytes) &&
        bind_field(s, VALUE_JSON, &decoded->value, bytes))
        return KRC_OK;
    return krc_store_fail(insert->store, error, "insert a record");
}

int krc_insert_rows(struct krc_insert *insert, const struct krc_topic_partition *place,
                    int32_t history, enum krc_timestamp_type type, const struct krc_record *records,
                    int count, int64_t *bytes, krc_error *error)
{
    KRC_ASSERT(count >= 1 && count <= KRC_INSERT_ROWS);
    if (insert->statements[count] == NULL && !prepare_insert(insert, count))
        return krc_store_fail(insert->store, error, "insert a record");
    sqlite3_stmt *s = insert->statements[count];
    const char *type_name = krc_timestamp_type_name(type);
    /* an unbound value (too large for SQLite) would keep that of an earlier row */
    bool bound = bind_text(s, TOPIC, place->topic, strlen(place->topic)) &&
                 bind_number(s, PARTITION, place->partition) && bind_number(s, HISTORY, history) &&
                 bind_text(s, TIMESTAMP_TYPE, type_name, strlen(type_name));
    for (int i = 0; bound && i < count; i++) {
        const struct krc_record *record = &records[i];
        insert->headers.len = 0;
        KRC_TRY(krc_json_headers(&insert->headers, record, false, error));
        *bytes += (int64_t)(ROW_BYTES + record->key.len + record->value.len + insert->headers.len);
        bound = bind_row(s, FIRST_ROW + i * PER_ROW, record, &insert->headers);
    }
    int rc = bound && sqlite3_step(s) == SQLITE_DONE
                 ? KRC_OK
                 : krc_store_fail(insert->store, error, "insert a record");
    sqlite3_reset(s);
    sqlite3_clear_bindings(s); /* frees the copies */
    return rc;
}

int krc_delete_rows(struct krc_store *store, const char *topic, int32_t partition, int64_t from,
                    krc_error *error)
{
    static const char sql[] =
        "DELETE FROM records WHERE topic = ? AND partition = ? AND offset >= ?";
    sqlite3_stmt *s = NULL;
    bool ok = sqlite3_prepare_v2(krc_store_connection(store), sql, -1, &s, NULL) == SQLITE_OK &&
              bind_text(s, 1, topic, strlen(topic)) && bind_number(s, 2, partition) &&
              bind_number(s, 3, from) && sqlite3_step(s) == SQLITE_DONE;
    int rc = ok ? KRC_OK : krc_store_fail(store, error, "delete records");
    sqlite3_finalize(s);
    return rc;
}
