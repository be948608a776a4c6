/*
 * Converts a store's rows to JSON and back.  Rows are copied by the names of their columns, without
 * those of the key.  The only blob is a topic id, which is written in base64.
 */
#include "store_tables/snapshot.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "store_tables/compacted.h"
#include "store_tables/files.h"
#include "store_tables/filtered.h"
#include "store_tables/first_schemas.h"
#include "store_tables/losses.h"
#include "store/private.h"
#include "store_tables/sinks.h"

#define IN_PARTITION "topic = :topic AND partition = :partition"
#define IN_GROUP "group_id = :group_id AND " IN_PARTITION

struct snapshot_table {
    const char *name, *condition;
    /* The column names are part of the journal format, so they must stay even if the table
     * changes. */
    const char *columns;
};

static const struct snapshot_table *tables_of(const struct krc_snapshot_key *key)
{
    static const struct snapshot_table of_output[] = {{"settings", "true", "name, value"}, {0}};
    static const struct snapshot_table of_partition[] = {
        {"offsets", IN_GROUP,
         "group_id, topic, partition, history, offset, leader_epoch, metadata, commit_time_ms, "
         "settled"},
        {"histories", IN_GROUP,
         "group_id, topic, partition, history, topic_id, from_offset, to_offset, delivered, "
         "aborted, control, absent, lost, skipped"},
        {"epochs", IN_GROUP, "group_id, topic, partition, leader_epoch, first_offset"},
        {"resets", IN_GROUP,
         "id, time_ms, group_id, topic, partition, history, from_offset, to_offset, lost_from, "
         "lost_to, reason"},
        {"sinks", IN_PARTITION, "topic, partition, history, file_offset, length, max_timestamp_ms"},
        {"files", IN_PARTITION,
         "topic, partition, history, first_offset, last_offset, records, bytes, finished, name, "
         "columns, min_time_ms, max_time_ms, checksum, marks, schema, fate"},
        {"late_batches", IN_PARTITION, "topic, partition, newest_ms, doubt, wrong_ms"},
        {"filtered", IN_PARTITION, "topic, partition, offset, records"},
        {"causes", IN_PARTITION, "topic, partition, history, cause"},
        {"losses", IN_PARTITION, "topic, partition, history, from_offset, to_offset, kind"},
        {"compacted", IN_PARTITION, "topic, partition"},
        {"policies", IN_PARTITION, "topic, partition, history, compacted"},
        {"first_schemas", IN_PARTITION,
         "topic, partition, is_value, fingerprint, schema_id, former_id"},
        {0}};
    return key != NULL ? of_partition : of_output;
}

int krc_store_open_in_memory(struct krc_store **store, const char *name, krc_error *error)
{
    KRC_TRY(krc_store_open_transient(store, name, error));
    struct krc_store *s = *store;
    KRC_TRY(krc_store_create_late_batches(s, error));
    KRC_TRY(krc_store_create_filtered(s, error));
    KRC_TRY(krc_store_create_compacted(s, error));
    KRC_TRY(krc_store_create_first_schemas(s, error));
    return krc_store_make_archive(s, error);
}

/* ---- Statements: these return SQLite's codes ------------------------------------------------- */

static bool is_of_key(const char *column)
{
    return strcmp(column, "group_id") == 0 || strcmp(column, "topic") == 0 ||
           strcmp(column, "partition") == 0 || strcmp(column, "id") == 0;
}

static int bind_value(sqlite3_stmt *statement, int at, const struct krc_json *value)
{
    uint8_t id[sizeof(struct krc_uuid) + 2];
    size_t len;
    if (value == NULL || value->text == NULL)
        return SQLITE_OK;
    struct krc_bytes text = krc_bytes_of(value->text);
    if (strcmp(value->name, "topic_id") == 0 && text.len == krc_base64_size(sizeof id) &&
        krc_base64_decode(id, &len, text))
        return sqlite3_bind_blob(statement, at, id, (int)len, SQLITE_TRANSIENT);
    /* A STRICT table converts the text of an integer to a number, and rejects any other text. */
    return sqlite3_bind_text(statement, at, value->text, -1, SQLITE_STATIC);
}

struct snapshot_query {
    struct krc_store *store;
    const struct krc_snapshot_key *key;
    const struct krc_json *row;         /* supplies the parameters that `key` does not */
    const struct snapshot_table *table; /* NULL if the statement is not cached */
    enum krc_snapshot_verb verb;
    struct krc_strbuf sql;
    sqlite3_stmt *statement;
};

static int bind_parameter(const struct snapshot_query *q, int at)
{
    const char *name = sqlite3_bind_parameter_name(q->statement, at) + 1;
    if (!is_of_key(name))
        return bind_value(q->statement, at, krc_json_member(q->row, name));
    if (strcmp(name, "partition") == 0)
        return sqlite3_bind_int(q->statement, at, q->key->partition);
    const char *text = strcmp(name, "topic") == 0 ? q->key->topic : q->key->group;
    return sqlite3_bind_text(q->statement, at, strcmp(name, "id") == 0 ? NULL : text, -1,
                             SQLITE_STATIC);
}

/*
 * Returns the statement's slot in the cache, or NULL if it cannot be cached.  A journal is read
 * commit by commit, and preparing a statement costs more than running it.
 */
static sqlite3_stmt **kept_statement(const struct snapshot_query *q)
{
    struct krc_snapshot_statements *all = q->store->snapshot_statements;
    for (size_t i = 0; q->table != NULL && i < KRC_SNAPSHOT_TABLES; i++)
        if (all[i].table == NULL || all[i].table == q->table) {
            all[i].table = q->table;
            return &all[i].by_verb[q->verb];
        }
    return NULL;
}

static bool needs_sql(const struct snapshot_query *q)
{
    sqlite3_stmt **kept = kept_statement(q);
    return kept == NULL || *kept == NULL;
}

static int prepare_once(struct snapshot_query *q)
{
    sqlite3_stmt **kept = kept_statement(q);
    if (kept != NULL && (q->statement = *kept) != NULL)
        return SQLITE_OK;
    int rc = sqlite3_prepare_v2(q->store->db, krc_built(&q->sql), -1, &q->statement, NULL);
    if (kept != NULL)
        *kept = q->statement;
    return rc;
}

static int first_step(struct snapshot_query *q)
{
    int rc = q->sql.has_failed ? SQLITE_NOMEM : prepare_once(q);
    for (int i = 1; rc == SQLITE_OK && i <= sqlite3_bind_parameter_count(q->statement); i++)
        rc = bind_parameter(q, i);
    return rc == SQLITE_OK ? sqlite3_step(q->statement) : rc;
}

/* Releases the statement, and converts SQLite's result code to krc's. */
static int end_query(struct snapshot_query *q, int step, krc_error *error)
{
    int rc = step == SQLITE_DONE    ? KRC_OK
             : step == SQLITE_NOMEM ? krc_fail_nomem(error, 1)
                                    : krc_store_fail(q->store, error, "copy rows");
    if (kept_statement(q) != NULL && q->statement != NULL) {
        sqlite3_reset(q->statement);
        sqlite3_clear_bindings(q->statement);
    } else {
        sqlite3_finalize(q->statement);
    }
    krc_strbuf_free(&q->sql);
    return rc;
}

static int delete_rows(struct krc_store *store, const struct krc_snapshot_key *key,
                       const struct snapshot_table *table, krc_error *error)
{
    struct snapshot_query q = {store, key, .table = table, KRC_SNAPSHOT_DELETE};
    if (needs_sql(&q))
        krc_build(&q.sql, "DELETE FROM %s WHERE %s", table->name, table->condition);
    return end_query(&q, first_step(&q), error);
}

/* The count is capped at the number of delivered offsets, because in Kafka 0.7 several records may
 * share an offset. */
int krc_snapshot_lose(struct krc_store *store, const struct krc_snapshot_key *key, int32_t history,
                      int64_t records, krc_error *error)
{
    struct snapshot_query q = {store, .key = key};
    krc_build(&q.sql,
              "UPDATE histories SET lost = lost + min(delivered, %lld),"
              " delivered = max(delivered - %lld, 0) WHERE history = %d AND " IN_GROUP,
              (long long)records, (long long)records, (int)history);
    return end_query(&q, first_step(&q), error);
}

/* ---- To JSON --------------------------------------------------------------------------------- */

static void write_column(sqlite3_stmt *row, int column, struct krc_strbuf *json)
{
    int type = sqlite3_column_type(row, column);
    const char *name = sqlite3_column_name(row, column);
    const uint8_t *value = sqlite3_column_text(row, column);
    uint8_t id[2 * sizeof(struct krc_uuid)] = "";
    json->has_failed |= name == NULL || (value == NULL && type != SQLITE_NULL);
    if (name == NULL || value == NULL || is_of_key(name) || strcmp(name, "marks") == 0)
        return;
    krc_build_comma(json);
    krc_build(json, "\"%s\":", name);
    if (type == SQLITE_BLOB)
        krc_base64_encode(id, (struct krc_bytes){value, sizeof(struct krc_uuid)});
    if (type == SQLITE_INTEGER)
        krc_build(json, "%s", (const char *)value);
    else
        krc_build_json(json, (const char *)(type == SQLITE_BLOB ? id : value));
}

static int write_table(struct krc_store *store, const struct krc_snapshot_key *key,
                       const struct snapshot_table *table, struct krc_strbuf *json,
                       krc_error *error)
{
    struct snapshot_query q = {store, key, .table = table, KRC_SNAPSHOT_SELECT};
    int step;
    if (needs_sql(&q))
        krc_build(&q.sql, "SELECT %s FROM %s WHERE %s ORDER BY 1", table->columns, table->name,
                  table->condition);
    step = first_step(&q);
    if (step == SQLITE_DONE && strcmp(table->name, "first_schemas") == 0)
        return end_query(&q, step, error); /* few outputs have it */
    krc_build_comma(json);
    krc_build(json, "\"%s\":[", table->name);
    for (; step == SQLITE_ROW; step = sqlite3_step(q.statement)) {
        krc_build_comma(json);
        krc_build(json, "{");
        for (int i = 0; i < sqlite3_column_count(q.statement); i++)
            write_column(q.statement, i, json);
        krc_build(json, "}");
    }
    krc_build(json, "]");
    return end_query(&q, step, error);
}

#define FILE_AT(order) \
    "(SELECT history, first_offset FROM files WHERE " IN_PARTITION " ORDER BY " order " LIMIT 1)"

int krc_snapshot_take(struct krc_store *store, const struct krc_snapshot_key *key,
                      struct krc_strbuf *json, krc_error *error)
{
    static const struct snapshot_table old[] = {
        {"resets", .condition = "id IN (SELECT id FROM resets WHERE " IN_GROUP
                                " ORDER BY id DESC LIMIT -1 OFFSET 100)"},
        {"files", .condition = IN_PARTITION " AND (history, first_offset) > " FILE_AT(
                      "1, 2") " AND (history, first_offset) < " FILE_AT("1 DESC, 2 DESC")}};
    for (size_t i = 0; key != NULL && i < sizeof old / sizeof *old; i++)
        KRC_TRY(delete_rows(store, key, &old[i], error));
    for (const struct snapshot_table *table = tables_of(key); table->name != NULL; table++)
        KRC_TRY(write_table(store, key, table, json, error));
    return krc_strbuf_check(json, error);
}

/* ---- From JSON ------------------------------------------------------------------------------- */

static void build_insert(struct krc_strbuf *sql, const struct snapshot_table *table)
{
    krc_build(sql, "INSERT INTO %s (%s) VALUES (", table->name, table->columns);
    for (const char *name = table->columns; *name != '\0'; name += strspn(name, " ")) {
        int len = (int)strcspn(name, " ");
        krc_build(sql, ":%.*s", len, name); /* `name` includes the comma that follows it */
        name += len;
    }
    krc_build(sql, ")");
}

static int insert_row(struct krc_store *store, const struct krc_snapshot_key *key,
                      const struct snapshot_table *table, const struct krc_json *row,
                      krc_error *error)
{
    struct snapshot_query q = {store, key, row, table, .verb = KRC_SNAPSHOT_INSERT};
    if (needs_sql(&q))
        build_insert(&q.sql, table);
    return end_query(&q, first_step(&q), error);
}

static int replace_rows(struct krc_store *store, const struct krc_snapshot_key *key,
                        const struct krc_json *object, krc_error *error)
{
    for (const struct snapshot_table *table = tables_of(key); table->name != NULL; table++) {
        const struct krc_json *row = krc_json_items(krc_json_member(object, table->name));
        KRC_TRY(delete_rows(store, key, table, error));
        for (; row != NULL; row = row->next)
            KRC_TRY(insert_row(store, key, table, row, error));
    }
    bool is_earlier = key != NULL && krc_json_member(object, "offsets") != NULL &&
                      krc_json_member(object, "losses") == NULL;
    return is_earlier ? krc_store_derive_losses(store, key->topic, key->partition, error) : KRC_OK;
}

int krc_snapshot_restore(struct krc_store *store, const struct krc_snapshot_key *key,
                         const struct krc_json *object, krc_error *error)
{
    KRC_TRY(krc_store_begin(store, error));
    return krc_store_end(store, replace_rows(store, key, object, error), error);
}
