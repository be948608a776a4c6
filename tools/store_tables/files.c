/*
 * Reads and writes the tables "files", "pending_files" and "file_schemas".
 *
 * A commit changes only a partition's newest row, and adds later ones, so saving that one row is
 * enough to undo it.  A saved row counts only while the partition has a row in "pending".  A member
 * of a group has one history.
 */
#include "store_tables/files.h"

#include "base/names.h"
#include "store_tables/losses.h"
#include "store/private.h"

#define COLUMNS                                                                                 \
    "  topic TEXT NOT NULL,\n"                                                                  \
    "  partition INT NOT NULL,\n"                                                               \
    "  history INT NOT NULL,\n"                                                                 \
    "  first_offset INT NOT NULL,\n"                                                            \
    "  last_offset INT,\n"                                                                      \
    "  records INT,\n"                                                                          \
    "  bytes INT NOT NULL,            -- committed\n"                                           \
    "  finished INT NOT NULL,         -- 1: it may be moved or deleted\n"                       \
    "  name TEXT NOT NULL,\n"                                                                   \
    "  columns TEXT, min_time_ms INT, max_time_ms INT, checksum TEXT, marks TEXT, schema TEXT," \
    " fate INT,                  -- of the newest file of each commit\n"

static const char tables[] =
    "CREATE TABLE files (             -- all that were committed\n" COLUMNS
    "  PRIMARY KEY (topic, partition, history, first_offset)\n"
    ") STRICT, WITHOUT ROWID;\n"
    "CREATE TABLE pending_files (     -- the newest one before a pending commit\n" COLUMNS
    "  PRIMARY KEY (topic, partition)\n"
    ") STRICT, WITHOUT ROWID";

/*
 * The columns that version 3 adds.  Each ALTER TABLE makes SQLite parse the whole schema again, so
 * new tables are created with these columns.
 */
#define ADD_COLUMNS(table)                       \
    "ALTER TABLE " table " ADD min_time_ms INT;" \
    "ALTER TABLE " table " ADD max_time_ms INT;" \
    "ALTER TABLE " table " ADD checksum TEXT;"   \
    "ALTER TABLE " table " ADD marks TEXT;"      \
    "ALTER TABLE " table " ADD schema TEXT;"     \
    "ALTER TABLE " table " ADD fate INT;"

static const char added_columns[] = ADD_COLUMNS("files") ADD_COLUMNS("pending_files");

static const char additions[] = "CREATE TABLE file_schemas (      -- of decoded values\n"
                                "  id TEXT NOT NULL PRIMARY KEY,  -- the checksum of columns\n"
                                "  columns TEXT NOT NULL\n"
                                ") STRICT;\n"
                                "PRAGMA user_version = 3";

/* The parameters of all statements are the columns, in their order. */
#define OF_PARTITION " WHERE topic = ?1 AND partition = ?2"
#define IN_ORDER " ORDER BY 1, 2, 3, 4"

static int bind_file(sqlite3_stmt *statement, const struct krc_stored_file *f)
{
    enum { PARAMETERS = 16, TEXTS = 1 << 1 | 1 << 9 | 1 << 10 | 1 << 13 | 1 << 14 | 1 << 15 };
    struct krc_checksum_text checksum = krc_checksum_text(f->checksum);
    struct krc_checksum_text schema = krc_checksum_text(f->schema);
    const char *texts[PARAMETERS + 1] = {
        [1] = f->topic, [9] = f->name, f->columns, [13] = checksum.text, f->marks, schema.text};
    const int64_t numbers[] = {
        [2] = f->partition, f->history,     f->first_offset,       f->last_offset, f->records,
        f->bytes,           f->is_finished, [11] = f->min_time_ms, f->max_time_ms, [16] = f->fate};
    int rc = SQLITE_OK;
    for (int i = 1; rc == SQLITE_OK && i <= sqlite3_bind_parameter_count(statement); i++)
        rc = TEXTS >> i & 1 ? sqlite3_bind_text(statement, i, texts[i], -1, SQLITE_TRANSIENT)
                            : sqlite3_bind_int64(statement, i, numbers[i]);
    return rc;
}

/* Returns whether the row has a value in this column.  A store of version 2 lacks the last
 * columns. */
static bool has_value(sqlite3_stmt *row, int column)
{
    return column < sqlite3_column_count(row) && sqlite3_column_type(row, column) != SQLITE_NULL;
}

static int64_t number_in(sqlite3_stmt *row, int column)
{
    return has_value(row, column) ? sqlite3_column_int64(row, column) : -1;
}

static const char *text_in(sqlite3_stmt *row, int column)
{
    return has_value(row, column) ? (const char *)sqlite3_column_text(row, column) : NULL;
}

/* Scripts move and delete what `krc files` prints, so no name may lead out of the output. */
bool krc_is_safe_file_name(const char *name)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-=";
    for (;; name++) {
        size_t len = strspn(name, letters);
        if (memchr(name, '=', len) != NULL) /* the value of a directory may have more */
            while (name[len] == '%' || (unsigned char)name[len] >= 0x80)
                len += 1 + strspn(name + len + 1, letters);
        if (len <= 2 && strspn(name, ".") == len)
            return false;
        if (*(name += len) != '/')
            return *name == '\0';
    }
}

static int take_row(struct krc_store *store, sqlite3_stmt *row, krc_stored_file_fn *each, void *arg,
                    krc_error *error)
{
    struct krc_stored_file file = {.topic = (const char *)sqlite3_column_text(row, 0),
                                   .partition = sqlite3_column_int(row, 1),
                                   .history = sqlite3_column_int(row, 2),
                                   .first_offset = number_in(row, 3),
                                   .last_offset = number_in(row, 4),
                                   .records = number_in(row, 5),
                                   .bytes = number_in(row, 6),
                                   .is_finished = number_in(row, 7) == 1,
                                   .name = (const char *)sqlite3_column_text(row, 8),
                                   .min_time_ms = number_in(row, 10),
                                   .max_time_ms = number_in(row, 11),
                                   .marks = text_in(row, 13)};
    int64_t fate = has_value(row, 15) ? number_in(row, 15) : KRC_FILE_KEPT;
    bool has_checksums = krc_checksum_parse(text_in(row, 12), &file.checksum) &&
                         krc_checksum_parse(text_in(row, 14), &file.schema);
    if (sqlite3_errcode(store->db) == SQLITE_NOMEM)
        return krc_store_fail(store, error, "read the list of files");
    if (file.topic == NULL || krc_check_topic_name(file.topic, NULL) < 0 || file.name == NULL ||
        !krc_is_safe_file_name(file.name) || file.partition < 0 || file.first_offset < 0 ||
        file.bytes < 0 || !has_checksums || fate < KRC_FILE_KEPT || fate > KRC_FILE_LOST ||
        file.min_time_ms > file.max_time_ms)
        return krc_store_fail_damaged(store, error, "invalid row in the table files");
    file.fate = (enum krc_file_fate)fate;
    return each(arg, &file, error);
}

struct file_query {
    const char *sql;
    sqlite3_stmt **kept; /* where the statement is cached, or NULL to prepare it each time */
    const struct krc_stored_file *parameters;
    krc_stored_file_fn *each;
    void *arg;
};

static int run(struct krc_store *store, struct file_query q, krc_error *error)
{
    sqlite3_stmt *once = NULL, **statement = q.kept != NULL ? q.kept : &once;
    int sql = SQLITE_OK, rc = KRC_OK;
    if (*statement == NULL)
        sql = sqlite3_prepare_v2(store->db, q.sql, -1, statement, NULL);
    if (sql == SQLITE_OK && q.parameters != NULL)
        sql = bind_file(*statement, q.parameters);
    if (sql == SQLITE_OK)
        while (rc == KRC_OK && (sql = sqlite3_step(*statement)) == SQLITE_ROW && q.each != NULL)
            rc = take_row(store, *statement, q.each, q.arg, error);
    if (sql != SQLITE_ROW && sql != SQLITE_DONE)
        rc = krc_store_fail(store, error, "use the list of files");
    sqlite3_reset(*statement);
    sqlite3_finalize(once);
    return rc;
}

static int has_table(struct krc_store *store, const char *name, krc_error *error)
{
    char sql[100];
    sqlite3_int64 count;
    sqlite3_snprintf(sizeof sql, sql, "SELECT count(*) FROM sqlite_schema WHERE name = %Q", name);
    KRC_TRY(krc_store_query_number(store, sql, &count, error));
    return count > 0;
}

int krc_store_has_files(struct krc_store *store, krc_error *error)
{
    return has_table(store, "files", error);
}

int krc_store_each_file(struct krc_store *store, krc_stored_file_fn *each, void *arg,
                        krc_error *error)
{
    static const char confirmed[] =
        "SELECT f.* FROM files f LEFT JOIN pending p USING (topic, partition)"
        " LEFT JOIN pending_files saved USING (topic, partition)"
        " WHERE p.topic IS NULL OR f.first_offset < saved.first_offset UNION ALL"
        " SELECT saved.* FROM pending_files saved JOIN pending USING (topic, partition)" IN_ORDER;
    int is_member = has_table(store, "pending", error);
    KRC_TRY(is_member);
    const char *sql = is_member ? confirmed : "SELECT * FROM files" IN_ORDER;
    return run(store, (struct file_query){sql, .each = each, .arg = arg}, error);
}

int krc_store_each_open_file(struct krc_store *store, krc_stored_file_fn *each, void *arg,
                             krc_error *error)
{
    static const char sql[] =
        "SELECT f.* FROM sinks CROSS JOIN files f USING (topic, partition, history)"
        " WHERE first_offset = file_offset AND NOT finished";
    return run(store, (struct file_query){sql, .each = each, .arg = arg}, error);
}

int krc_store_find_file(struct krc_store *store, const struct krc_stored_file *key,
                        krc_stored_file_fn *found, void *arg, krc_error *error)
{
    static const char sql[] =
        "SELECT * FROM files" OF_PARTITION " AND history = ?3 AND first_offset BETWEEN ?4 AND"
        " iif(?4 < 0, 0x7fffffffffffffff, ?4) ORDER BY first_offset LIMIT 1";
    struct file_query q = {sql, &store->statements[KRC_FIND_FILE], key, found, arg};
    return run(store, q, error);
}

bool krc_store_is_archive(const struct krc_store *store)
{
    return store->version == KRC_STORE_ARCHIVE_VERSION;
}

/* The change of version is reported as an upgrade only if the store already has committed
 * offsets. */
int krc_store_make_archive(struct krc_store *store, krc_error *error)
{
    sqlite3_int64 is_begun;
    int has_list = krc_store_has_files(store, error);
    KRC_TRY(has_list);
    KRC_TRY(krc_store_create(store, has_list ? added_columns : tables, "create the tables", error));
    KRC_TRY(krc_store_create(store, additions, "create the tables", error));
    KRC_TRY(krc_store_create_losses(store, error));
    KRC_TRY(krc_store_derive_losses(store, NULL, 0, error));
    KRC_TRY(
        krc_store_query_number(store, "SELECT EXISTS (SELECT 1 FROM offsets)", &is_begun, error));
    if (is_begun && store->upgraded_from == 0)
        store->upgraded_from = store->version;
    store->version = KRC_STORE_ARCHIVE_VERSION;
    return KRC_OK;
}

static int change(struct krc_store *store, const char *sql, sqlite3_stmt **kept,
                  const struct krc_stored_file *file, krc_error *error)
{
    return run(store, (struct file_query){sql, kept, .parameters = file}, error);
}

/* A different text with the same checksum violates the primary key. */
int krc_store_put_columns(struct krc_store *store, const struct krc_stored_file *file,
                          krc_error *error)
{
    static const char sql[] = "INSERT INTO file_schemas SELECT ?15, ?10 WHERE NOT EXISTS"
                              " (SELECT 1 FROM file_schemas WHERE id = ?15 AND columns = ?10)";
    return change(store, sql, NULL, file, error);
}

/* A file that an earlier release began has records whose times are unknown. */
#define WIDEN(column, function)                                                                    \
    " " column " = iif(checksum IS NULL, NULL, coalesce(" function "(" column ", excluded." column \
    "), " column ", excluded." column "))"

int krc_store_put_file(struct krc_store *store, const struct krc_stored_file *file,
                       krc_error *error)
{
    static const char sql[] =
        "INSERT INTO files VALUES (?1, ?2, ?3, ?4, nullif(?5, -1), nullif(?6, -1), ?7, ?8, ?9, "
        "?10,"
        " nullif(?11, -1), nullif(?12, -1), nullif(?13, ''), ?14, nullif(?15, ''), nullif(?16, 0))"
        " ON CONFLICT (topic, partition, history, first_offset)"
        " DO UPDATE SET last_offset = coalesce(excluded.last_offset, last_offset),"
        " records = records + ?6, bytes = ?7, finished = ?8, checksum = excluded.checksum,"
        " marks = ?14," WIDEN("min_time_ms", "min") "," WIDEN("max_time_ms", "max");
    return change(store, sql, &store->statements[KRC_PUT_FILE], file, error);
}

#define IN_RANGE OF_PARTITION " AND history = ?3 AND first_offset BETWEEN ?4 AND ?5"
#define FIRST_IN_RANGE "(SELECT min(first_offset) FROM files" IN_RANGE ")"

int krc_store_join_files(struct krc_store *store, const struct krc_stored_file *range,
                         krc_error *error)
{
    static const char widen[] =
        "UPDATE files SET (last_offset, records, min_time_ms, max_time_ms) ="
        " (SELECT max(last_offset), sum(records), min(min_time_ms), max(max_time_ms)"
        " FROM files" IN_RANGE ")" IN_RANGE " AND first_offset = " FIRST_IN_RANGE;
    KRC_TRY(change(store, widen, NULL, range, error));
    return change(store, "DELETE FROM files" IN_RANGE " AND first_offset > " FIRST_IN_RANGE, NULL,
                  range, error);
}

int krc_store_finish_other_file(struct krc_store *store, const struct krc_stored_file *key,
                                krc_error *error)
{
    static const char sql[] =
        "UPDATE files SET finished = 1 WHERE (topic, partition, history,"
        " first_offset) IN (SELECT topic, partition, history, file_offset FROM"
        " sinks" OF_PARTITION " AND (history, file_offset) <> (?3, ?4))";
    return change(store, sql, &store->statements[KRC_FINISH_FILE], key, error);
}

int krc_store_save_files(struct krc_store *store, const struct krc_stored_file *key,
                         krc_error *error)
{
    return change(store,
                  "REPLACE INTO pending_files SELECT * FROM files" OF_PARTITION
                  " ORDER BY history DESC, first_offset DESC LIMIT 1",
                  NULL, key, error);
}

int krc_store_restore_files(struct krc_store *store, const struct krc_stored_file *key,
                            krc_error *error)
{
    KRC_TRY(change(store,
                   "DELETE FROM files" OF_PARTITION " AND first_offset >="
                   " coalesce((SELECT first_offset FROM pending_files" OF_PARTITION "), 0)",
                   NULL, key, error));
    return change(store, "INSERT INTO files SELECT * FROM pending_files" OF_PARTITION, NULL, key,
                  error);
}

int krc_store_save_earlier_files(struct krc_store *store, krc_error *error)
{
    static const char sql[] =
        "INSERT INTO pending_files (topic, partition, history, first_offset, bytes, finished, name)"
        " SELECT topic, partition, history, first_offset, length, 0, name"
        " FROM files JOIN pending_sinks USING (topic, partition, history)"
        " WHERE first_offset = file_offset";
    int is_member = has_table(store, "pending_sinks", error);
    return is_member > 0 ? change(store, sql, NULL, NULL, error) : is_member;
}
