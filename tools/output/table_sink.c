/*
 * The sink of a SQLite table.  The table is in the store's file, so its rows are inserted by the
 * transaction that stores the position, and nothing has to be prepared or recovered.  Until then they
 * wait in memory, which lets partitions take turns without a commit.
 */
#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <unistd.h>

#include "output/encoders/json.h"
#include "output/output.h"

enum { ROWS_MAX = 32 };
enum { ROW_BYTES = 64 };         /* without key, value and headers: an estimate */
enum { WAITING_MAX = 16 << 20 }; /* bytes of one partition, whatever commit.interval.bytes is */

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

/* The parameters that all rows have in common, and those of each row. */
enum { TOPIC = 1, PARTITION, HISTORY, FIRST_ROW };
enum { OFFSET, TIMESTAMP, TIMESTAMP_TYPE, LEADER_EPOCH, FIRST_CELL };

/* The columns of variable length.  Only a table of decoded records has those from KEY_JSON on. */
enum { KEY, VALUE, HEADERS, KEY_JSON, KEY_ERROR, VALUE_JSON, VALUE_ERROR, CELLS };

/* A row in a sink's `rows`, where the bytes of its cells follow it. */
struct waiting_row {
    int64_t offset, timestamp_ms;
    int32_t leader_epoch;
    enum krc_timestamp_type timestamp_type;
    int64_t lengths[CELLS]; /* -1: NULL */
};

static int cell_count(const struct krc_output *out)
{
    return out->decoder != NULL ? CELLS : KEY_JSON;
}

static bool prepare_insert(const struct krc_output *out, int rows)
{
    char sql[64 + 40 * ROWS_MAX];
    char *end = stpcpy(sql, "INSERT INTO records VALUES");
    for (int i = 0; i < rows; i++) {
        end = stpcpy(end, i == 0 ? "(?1,?2,?3" : ",(?1,?2,?3");
        for (int column = 0; column < FIRST_CELL + cell_count(out); column++)
            end = stpcpy(end, ",?");
        end = stpcpy(end, ")");
    }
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

/* ---- Rows that wait for their commit --------------------------------------------------------- */

static int keep_row(struct krc_sink *sink, struct waiting_row *row,
                    const struct krc_bytes cells[CELLS], krc_error *error)
{
    for (int i = 0; i < CELLS; i++)
        row->lengths[i] = cells[i].data != NULL ? (int64_t)cells[i].len : -1;
    KRC_TRY(krc_buffer_append(&sink->rows, row, sizeof *row, error));
    for (int i = 0; i < CELLS; i++) {
        KRC_TRY(krc_buffer_append(&sink->rows, cells[i].data, cells[i].len, error));
        sink->uncommitted += (int64_t)cells[i].len;
    }
    sink->uncommitted += ROW_BYTES;
    sink->row_count++;
    return KRC_OK;
}

static void set_decoded(struct krc_bytes *bytes, struct krc_bytes *json_and_error,
                        const struct krc_decoded_field *field)
{
    if (field->outcome == KRC_UNDECODABLE) /* --drop may have withheld them */
        *bytes = field->plain;
    if (field->outcome != KRC_NOT_DECODED)
        json_and_error[field->outcome == KRC_UNDECODABLE] =
            (struct krc_bytes){field->text.data, field->text.len};
}

static int write_rows(struct krc_sink *sink, struct krc_item *item, krc_error *error)
{
    struct krc_field_decoder *decoder = sink->output->decoder;
    struct krc_buffer *headers = &sink->output->table->headers;
    struct krc_record record;
    int rc;
    while ((rc = krc_sink_next_record(sink, item, &record, error)) == 1) {
        KRC_TRY(krc_sink_drop_fields(sink, &record, 1, error));
        headers->len = 0;
        KRC_TRY(krc_json_headers(headers, &record, false, error));
        struct krc_bytes cells[CELLS] = {record.key, record.value, {headers->data, headers->len}};
        if (decoder != NULL) {
            KRC_TRY(krc_decode_to_json(decoder, sink->place, &record, sink->decoded, error));
            set_decoded(&cells[KEY], &cells[KEY_JSON], &sink->decoded->key);
            set_decoded(&cells[VALUE], &cells[VALUE_JSON], &sink->decoded->value);
        }
        struct waiting_row row = {record.offset, record.timestamp_ms, record.leader_epoch,
                                  .timestamp_type =
                                      (enum krc_timestamp_type)item->records.timestamp_type};
        KRC_TRY(keep_row(sink, &row, cells, error));
    }
    return rc;
}

static enum krc_commit_reason due(const struct krc_sink *sink, const struct krc_item *next)
{
    return next == NULL && sink->uncommitted >= WAITING_MAX ? KRC_COMMIT_SIZE : KRC_COMMIT_NOT_DUE;
}

static void drop_rows(struct krc_sink *sink)
{
    krc_buffer_free(&sink->rows);
    sink->row_count = 0;
}

static int publish(struct krc_sink *sinks, krc_error *error)
{
    (void)error;
    for (struct krc_sink *sink = sinks; sink != NULL; sink = sink->next)
        drop_rows(sink);
    return KRC_OK;
}

/* ---- Inserting ------------------------------------------------------------------------------- */

static bool bind_number(sqlite3_stmt *s, int i, int64_t number)
{
    return sqlite3_bind_int64(s, i, number) == SQLITE_OK;
}

static bool bind_text(sqlite3_stmt *s, int i, const char *text, size_t len)
{
    return sqlite3_bind_text64(s, i, text, len, SQLITE_STATIC, SQLITE_UTF8) == SQLITE_OK;
}

/* Moves `rest` past the row.  Parameters that are not bound are NULL. */
static bool bind_row(sqlite3_stmt *s, int at, const uint8_t **rest)
{
    struct waiting_row row;
    memcpy(&row, *rest, sizeof row);
    *rest += sizeof row;
    const char *type = krc_timestamp_type_name(row.timestamp_type);
    bool bound = bind_number(s, at + OFFSET, row.offset) &&
                 bind_number(s, at + TIMESTAMP, row.timestamp_ms) &&
                 bind_text(s, at + TIMESTAMP_TYPE, type, strlen(type)) &&
                 (row.leader_epoch < 0 || bind_number(s, at + LEADER_EPOCH, row.leader_epoch));
    for (int i = 0; bound && i < CELLS; i++) {
        if (row.lengths[i] < 0)
            continue;
        size_t len = (size_t)row.lengths[i];
        bound = i >= HEADERS ? bind_text(s, at + FIRST_CELL + i, (const char *)*rest, len)
                             : sqlite3_bind_blob64(s, at + FIRST_CELL + i, *rest, len,
                                                   SQLITE_STATIC) == SQLITE_OK;
        *rest += len;
    }
    return bound;
}

static int insert(const struct krc_sink *sink, const uint8_t **rest, int count, krc_error *error)
{
    const struct krc_output *out = sink->output;
    const struct krc_topic_partition *place = sink->place;
    if (out->table->inserts[count] == NULL && !prepare_insert(out, count))
        return krc_store_fail(out->db, error, "insert a record");
    sqlite3_stmt *s = out->table->inserts[count];
    /* an unbound value (too large for SQLite) must not be inserted as NULL */
    bool bound = bind_text(s, TOPIC, place->topic, strlen(place->topic)) &&
                 bind_number(s, PARTITION, place->partition) &&
                 bind_number(s, HISTORY, sink->at.history);
    for (int i = 0; bound && i < count; i++)
        bound = bind_row(s, FIRST_ROW + i * (FIRST_CELL + cell_count(out)), rest);
    int rc = bound && sqlite3_step(s) == SQLITE_DONE
                 ? KRC_OK
                 : krc_store_fail(out->db, error, "insert a record");
    sqlite3_reset(s);
    sqlite3_clear_bindings(s);
    return rc;
}

static int insert_rows(const struct krc_sink *sink, krc_error *error)
{
    const uint8_t *rest = sink->rows.data;
    for (int64_t left = sink->row_count; left > 0; left -= ROWS_MAX)
        KRC_TRY(insert(sink, &rest, (int)krc_least(left, ROWS_MAX), error));
    return KRC_OK;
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
    if (krc_asks_for_directories(config))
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
    .close = drop_rows,
    .write = write_rows,
    .due = due,
    .store = insert_rows,
    .publish = publish,
};
