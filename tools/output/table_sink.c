/*
 * The sink of a SQLite table.  The table is in the store's file, so its rows are committed by the
 * transaction that stores the position, and nothing has to be prepared or recovered.
 */
#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <unistd.h>

#include "output/encoders/json.h"
#include "output/output.h"

enum { ROWS_MAX = 32 };
enum { ROW_BYTES = 64 }; /* without key, value and headers: an estimate */

/* One statement inserts many rows, because SQLite then searches its tree once for all of them. */
struct krc_table {
    sqlite3_stmt *inserts[ROWS_MAX + 1]; /* by number of rows; prepared at first use */
    struct krc_buffer headers;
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
enum { KEY_JSON = FIRST_ROW + PER_ROW, VALUE_JSON = KEY_JSON + 2 }; /* each with its error */

static bool prepare_insert(const struct krc_output *out, int rows)
{
    char sql[64 + 32 * ROWS_MAX];
    char *end = stpcpy(sql, "INSERT INTO records VALUES(?1,?2,?3,?5,?,?4,?,?,?,?");
    end = stpcpy(end, out->decoder != NULL ? ",?,?,?,?)" : ")");
    for (int i = 1; i < rows; i++)
        end = stpcpy(end, ",(?1,?2,?3,?,?,?4,?,?,?,?)");
    return sqlite3_prepare_v3(krc_store_connection(out->db), sql, -1, SQLITE_PREPARE_PERSISTENT,
                              &out->table->inserts[rows], NULL) == SQLITE_OK;
}

/* The lock is beside the file itself: this resolves symbolic links, as SQLite does, and creates the
 * file if a link has no target. */
static int claim(struct krc_output *out, krc_error *error)
{
    char lock[sizeof out->lock.path], *real = realpath(out->path, NULL);
    int fd =
        real == NULL && errno == ENOENT ? open(out->path, O_RDWR | O_CREAT | O_CLOEXEC, 0644) : -1;
    if (fd >= 0) {
        close(fd);
        real = realpath(out->path, NULL);
    }
    if (real == NULL)
        return krc_fail_errno(error, "cannot open %s", out->path);
    snprintf(lock, sizeof lock, "%s-lock", real);
    free(real);
    return krc_lock_take(&out->lock, lock, "beside", out->path, error);
}

static int start(struct krc_output *out, krc_error *error)
{
    const char *sql = out->decoder != NULL ? TABLE(DECODED_COLUMNS) : TABLE("");
    KRC_TRY(krc_store_require_sinks_table(out->db, "records", error));
    if ((out->table = calloc(1, sizeof *out->table)) == NULL)
        return krc_fail_nomem(error, sizeof *out->table);
    if (sqlite3_exec(krc_store_connection(out->db), sql, NULL, NULL, NULL) != SQLITE_OK)
        return krc_store_fail(out->db, error, "make the table records");
    if (!prepare_insert(out, 1))
        return krc_store_fail(out->db, error, "use the table records, which is not krc's,");
    return KRC_OK;
}

static void stop(struct krc_output *out)
{
    if (out->table == NULL)
        return;
    for (int rows = 1; rows <= ROWS_MAX; rows++)
        sqlite3_finalize(out->table->inserts[rows]);
    krc_buffer_free(&out->table->headers);
    free(out->table);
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

static int insert(struct krc_sink *sink, const char *timestamp_type,
                  const struct krc_record *records, int count, krc_error *error)
{
    const struct krc_output *out = sink->output;
    const struct krc_topic_partition *place = sink->place;
    struct krc_buffer *headers = &out->table->headers;
    int64_t *bytes = &sink->uncommitted;
    if (out->table->inserts[count] == NULL && !prepare_insert(out, count))
        return krc_store_fail(out->db, error, "insert a record");
    sqlite3_stmt *s = out->table->inserts[count];
    int rc = KRC_OK;
    /* an unbound value (too large for SQLite) must not be inserted as NULL */
    bool bound = bind_text(s, TOPIC, place->topic, strlen(place->topic)) &&
                 bind_number(s, PARTITION, place->partition) &&
                 bind_number(s, HISTORY, sink->at.history) &&
                 bind_text(s, TIMESTAMP_TYPE, timestamp_type, strlen(timestamp_type)) &&
                 bind_field(s, KEY_JSON, &sink->decoded->key, bytes) &&
                 bind_field(s, VALUE_JSON, &sink->decoded->value, bytes);
    for (int i = 0; bound && rc >= 0 && i < count; i++) {
        headers->len = 0;
        rc = krc_json_headers(headers, &records[i], false, error);
        *bytes += (int64_t)(ROW_BYTES + records[i].key.len + records[i].value.len + headers->len);
        bound = bind_row(s, FIRST_ROW + i * PER_ROW, &records[i], headers);
    }
    if (rc >= 0 && (!bound || sqlite3_step(s) != SQLITE_DONE))
        rc = krc_store_fail(out->db, error, "insert a record");
    sqlite3_reset(s);
    sqlite3_clear_bindings(s); /* frees the copies */
    return rc;
}

/* Decoded records are inserted one by one, because the next one uses the same buffers. */
static int write_rows(struct krc_sink *sink, struct krc_item *item, krc_error *error)
{
    const char *type =
        krc_timestamp_type_name((enum krc_timestamp_type)item->records.timestamp_type);
    struct krc_field_decoder *decoder = sink->output->decoder;
    struct krc_record records[ROWS_MAX];
    if (!sink->in_transaction)
        KRC_TRY(krc_store_begin(sink->output->db, error));
    sink->in_transaction = true;
    for (;;) {
        int count = 0, rc = 0;
        while (count < (decoder != NULL ? 1 : ROWS_MAX) &&
               (rc = krc_sink_next_record(sink, item, &records[count], error)) == 1)
            count++;
        if (count == 0 || rc < 0)
            return rc;
        if (decoder != NULL)
            KRC_TRY(krc_decode_to_json(decoder, sink->place, records, sink->decoded, error));
        KRC_TRY(insert(sink, type, records, count, error));
    }
}

static int publish(struct krc_sink *sink, krc_error *error)
{
    (void)error;
    sink->in_transaction = false;
    return KRC_OK;
}

static void close_sink(struct krc_sink *sink)
{
    if (sink->in_transaction)
        krc_store_rollback(sink->output->db);
    sink->in_transaction = false;
}

/* Of all histories. */
static int withdraw(const struct krc_output *out, const struct krc_topic_partition *place,
                    int64_t from, krc_error *error)
{
    static const char sql[] =
        "DELETE FROM records WHERE topic = ? AND partition = ? AND offset >= ?";
    sqlite3_stmt *s = NULL;
    bool ok = sqlite3_prepare_v2(krc_store_connection(out->db), sql, -1, &s, NULL) == SQLITE_OK &&
              bind_text(s, 1, place->topic, strlen(place->topic)) &&
              bind_number(s, 2, place->partition) && bind_number(s, 3, from) &&
              sqlite3_step(s) == SQLITE_DONE;
    int rc = ok ? KRC_OK : krc_store_fail(out->db, error, "delete records");
    sqlite3_finalize(s);
    return rc;
}

static const char *objection(const krc_config *config, const krc_replay_options *o)
{
    if (config->store_file[0] != '\0' || o->jobs > 1)
        return "a SQLite file has its own offsets and one writer: use neither another store nor "
               "more jobs";
    if (o->format != KRC_REPLAY_JSONL || krc_asks_for_compression(o) || o->rotate_bytes > 0 ||
        o->rotate_hours > 0 || config->rotate_interval_ms > 0)
        return "format, compression and rotation are for files: a SQLite table has none";
    if (config->partition_by != KRC_BY_NOTHING)
        return "--partition-by is for files: a SQLite table has no directories";
    return config->format_07 ? "a SQLite table cannot hold Kafka 0.7's compressed sets, whose "
                               "records share an offset: use --to DIR"
                             : NULL;
}

const struct krc_format krc_table_format = {"sqlite", .decodes = true, .objection = objection};

const struct krc_sink_ops krc_table_sink = {
    .is_in_store = true,
    .claim = claim,
    .start = start,
    .stop = stop,
    .withdraw = withdraw,
    .close = close_sink,
    .write = write_rows,
    .publish = publish,
};
