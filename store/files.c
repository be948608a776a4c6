/*
 * The tables "files" and "pending_files".  A commit changes only a partition's newest row, and adds
 * later ones, so saving that one row is enough to undo it.  A saved row counts only while the
 * partition has a row in "pending".  A member of a group has one history.
 */
#include "store/files.h"

#include "base/names.h"
#include "store/private.h"

#define COLUMNS                                                           \
    "  topic TEXT NOT NULL,\n"                                            \
    "  partition INT NOT NULL,\n"                                         \
    "  history INT NOT NULL,\n"                                           \
    "  first_offset INT NOT NULL,\n"                                      \
    "  last_offset INT,\n"                                                \
    "  records INT,\n"                                                    \
    "  bytes INT NOT NULL,            -- committed\n"                     \
    "  finished INT NOT NULL,         -- 1: it may be moved or deleted\n" \
    "  name TEXT NOT NULL,\n"                                             \
    "  columns TEXT,                  -- of decoded values, for the next file\n"

static const char tables[] =
    "CREATE TABLE files (             -- all that were committed\n" COLUMNS
    "  PRIMARY KEY (topic, partition, history, first_offset)\n"
    ") STRICT, WITHOUT ROWID;\n"
    "CREATE TABLE pending_files (     -- the newest one before a pending commit\n" COLUMNS
    "  PRIMARY KEY (topic, partition)\n"
    ") STRICT, WITHOUT ROWID";

/* The parameters of all statements are the columns, in their order. */
#define OF_PARTITION " WHERE topic = ?1 AND partition = ?2"
#define IN_ORDER " ORDER BY 1, 2, 3, 4"

static int bind_file(sqlite3_stmt *statement, const struct krc_stored_file *f)
{
    const char *texts[] = {[1] = f->topic, [9] = f->name, [10] = f->columns};
    const int64_t numbers[] = {[2] = f->partition, f->history, f->first_offset, f->last_offset,
                               f->records,         f->bytes,   f->is_finished};
    int rc = SQLITE_OK;
    for (int i = 1; rc == SQLITE_OK && i <= sqlite3_bind_parameter_count(statement); i++)
        rc = i == 1 || i >= 9 ? sqlite3_bind_text(statement, i, texts[i], -1, SQLITE_STATIC)
                              : sqlite3_bind_int64(statement, i, numbers[i]);
    return rc;
}

static int64_t number_in(sqlite3_stmt *row, int column)
{
    return sqlite3_column_type(row, column) == SQLITE_NULL ? -1 : sqlite3_column_int64(row, column);
}

/* Scripts move and delete what `krc files` prints, so no name may lead out of the output. */
bool krc_is_safe_file_name(const char *name)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-=";
    for (;; name++) {
        size_t len = strspn(name, letters);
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
                                   .min_time_ms = -1,
                                   .max_time_ms = -1,
                                   .is_finished = number_in(row, 7) == 1,
                                   .name = (const char *)sqlite3_column_text(row, 8),
                                   .columns = (const char *)sqlite3_column_text(row, 9)};
    if (sqlite3_errcode(store->db) == SQLITE_NOMEM)
        return krc_store_fail(store, error, "read the list of files");
    if (file.topic == NULL || krc_check_topic_name(file.topic, NULL) < 0 || file.name == NULL ||
        !krc_is_safe_file_name(file.name) || file.partition < 0 || file.first_offset < 0 ||
        file.bytes < 0)
        return krc_store_fail_damaged(store, error, "invalid row in the table files");
    return each(arg, &file, error);
}

struct file_query {
    const char *sql;
    sqlite3_stmt **kept; /* NULL: the statement is rare, and prepared each time */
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

int krc_store_create_files(struct krc_store *store, krc_error *error)
{
    return krc_store_execute(store, tables, "create the tables", error);
}

int krc_store_forget_files(struct krc_store *store, krc_error *error)
{
    return krc_store_execute(store, "DELETE FROM files", "use the list of files", error);
}

static int change(struct krc_store *store, const char *sql, sqlite3_stmt **kept,
                  const struct krc_stored_file *file, krc_error *error)
{
    return run(store, (struct file_query){sql, kept, .parameters = file}, error);
}

int krc_store_put_file(struct krc_store *store, const struct krc_stored_file *file,
                       krc_error *error)
{
    static const char sql[] =
        "INSERT INTO files VALUES (?1, ?2, ?3, ?4, nullif(?5, -1), nullif(?6, -1), ?7, ?8, ?9, ?10)"
        " ON CONFLICT DO UPDATE SET last_offset = coalesce(excluded.last_offset, last_offset),"
        " records = records + ?6, bytes = ?7, finished = ?8";
    return change(store, sql, &store->statements[KRC_PUT_FILE], file, error);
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
        "INSERT INTO pending_files SELECT topic, partition, history, first_offset, NULL, NULL,"
        " length, 0, name, NULL FROM files JOIN pending_sinks USING (topic, partition, history)"
        " WHERE first_offset = file_offset";
    int is_member = has_table(store, "pending_sinks", error);
    return is_member > 0 ? change(store, sql, NULL, NULL, error) : is_member;
}
