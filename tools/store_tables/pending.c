/*
 * Stores pending commits, which a group has not confirmed yet.  Their rows are written as if they
 * were confirmed.  The previous rows are kept, and restored if the group refuses.
 */
#include "store_tables/pending.h"

#include "base/names.h"
#include "store/private.h"
#include "store/store.h"

static const char tables[] =
    "CREATE TABLE IF NOT EXISTS pending ( -- commits that the group has not confirmed\n"
    "  topic TEXT NOT NULL,\n"
    "  partition INT NOT NULL,\n"
    "  stretch INT NOT NULL,          -- offset where this member took over\n"
    "  member_id TEXT NOT NULL,       -- the member that committed\n"
    "  is_classic INT NOT NULL,       -- 1: classic protocol\n"
    "  last_reset INT,                -- last row of resets before it\n"
    "  PRIMARY KEY (topic, partition)\n"
    ") STRICT, WITHOUT ROWID;\n"
    /* These tables keep the rows from before a pending commit. */
    "CREATE TABLE IF NOT EXISTS pending_offsets AS SELECT * FROM offsets LIMIT 0;\n"
    "CREATE TABLE IF NOT EXISTS pending_histories AS SELECT * FROM histories LIMIT 0;\n"
    "CREATE TABLE IF NOT EXISTS pending_sinks AS SELECT * FROM sinks LIMIT 0;\n"
    /* This table keeps the accounts of a partition's earlier assignments to this member. */
    "CREATE TABLE IF NOT EXISTS stretches AS SELECT * FROM histories LIMIT 0;\n"
    /* The primary keys begin with the group, which the statements below do not name. */
    "CREATE INDEX IF NOT EXISTS offsets_by_partition ON offsets (topic, partition);\n"
    "CREATE INDEX IF NOT EXISTS histories_by_partition ON histories (topic, partition);\n";

#define OF_PARTITION " WHERE topic = ?1 AND partition = ?2"
#define SAVE(table) "INSERT INTO pending_" table " SELECT * FROM " table OF_PARTITION
#define RESTORE(table)                 \
    "DELETE FROM " table OF_PARTITION, \
        "INSERT INTO " table " SELECT * FROM pending_" table OF_PARTITION
#define DELETE_SAVED                                                                \
    "DELETE FROM pending" OF_PARTITION, "DELETE FROM pending_offsets" OF_PARTITION, \
        "DELETE FROM pending_histories" OF_PARTITION, "DELETE FROM pending_sinks" OF_PARTITION

static const char *const add[] = {
    "INSERT INTO pending VALUES (?1, ?2, ?3, ?4, ?5, (SELECT max(id) FROM resets))",
    SAVE("offsets"), SAVE("histories"), SAVE("sinks"),
    /* If other members have read offsets since this member's account ended, save the account,
     * because a new one begins. */
    "INSERT INTO stretches SELECT * FROM histories" OF_PARTITION " AND to_offset < ?3", NULL};
static const char *const undo[] = {
    "DELETE FROM stretches" OF_PARTITION
    " AND from_offset IN (SELECT from_offset FROM pending_histories" OF_PARTITION ")",
    "DELETE FROM resets" OF_PARTITION
    " AND id > (SELECT coalesce(last_reset, 0) FROM pending" OF_PARTITION ")",
    RESTORE("offsets"),
    "DELETE FROM epochs" OF_PARTITION
    " AND first_offset >= (SELECT coalesce(max(offset), 0) FROM offsets" OF_PARTITION ")",
    RESTORE("histories"),
    RESTORE("sinks"),
    DELETE_SAVED,
    NULL};
static const char *const confirm[] = {DELETE_SAVED, NULL};

/* `from` is null if the partition is new. */
static const char each_pending[] =
    "SELECT p.topic, p.partition, p.stretch, p.member_id, p.is_classic, b.offset, o.offset FROM "
    "pending p JOIN offsets o USING (topic, partition) LEFT JOIN pending_offsets b USING (topic, "
    "partition) ORDER BY p.topic, p.partition";

int krc_store_create_pending_tables(struct krc_store *store, krc_error *error)
{
    return krc_store_create(store, tables, "create the tables", error);
}

int krc_store_require_pending_tables(struct krc_store *store, krc_error *error)
{
    return krc_store_require(store,
                             "('pending'), ('pending_offsets'), ('pending_histories'),"
                             " ('pending_sinks'), ('stretches')",
                             error);
}

/* Binds the parameters that the statement has. */
static int bind(sqlite3_stmt *statement, const struct krc_pending *p)
{
    int count = sqlite3_bind_parameter_count(statement);
    int rc = sqlite3_bind_text(statement, 1, p->topic, -1, SQLITE_STATIC);
    if (rc == SQLITE_OK)
        rc = sqlite3_bind_int(statement, 2, p->partition);
    if (rc == SQLITE_OK && count >= 3)
        rc = sqlite3_bind_int64(statement, 3, p->owned_from);
    if (rc == SQLITE_OK && count >= 4)
        rc = sqlite3_bind_text(statement, 4, p->member_id, -1, SQLITE_STATIC);
    if (rc == SQLITE_OK && count >= 5)
        rc = sqlite3_bind_int(statement, 5, p->is_classic);
    return rc;
}

/* The tables of previous rows have no column types, so values must be checked. */
static bool is_offset(sqlite3_stmt *row, int column)
{
    return sqlite3_column_type(row, column) == SQLITE_INTEGER &&
           sqlite3_column_int64(row, column) >= 0;
}

static int run(struct krc_store *store, const char *sql, const struct krc_pending *p,
               krc_error *error)
{
    sqlite3_stmt *statement = NULL;
    int rc = sqlite3_prepare_v2(store->db, sql, -1, &statement, NULL);
    if (rc == SQLITE_OK)
        rc = bind(statement, p);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(statement);
    int failed =
        rc == SQLITE_DONE ? KRC_OK : krc_store_fail(store, error, "write a pending commit");
    sqlite3_finalize(statement);
    return failed;
}

static int run_all(struct krc_store *store, const char *const *sql, const struct krc_pending *p,
                   krc_error *error)
{
    for (; *sql != NULL; sql++)
        KRC_TRY(run(store, *sql, p, error));
    return KRC_OK;
}

int krc_store_add_pending(struct krc_store *store, const struct krc_pending *pending,
                          krc_error *error)
{
    return run_all(store, add, pending, error);
}

int krc_store_undo_pending(struct krc_store *store, const char *topic, int32_t partition,
                           krc_error *error)
{
    struct krc_pending pending = {.topic = topic, .partition = partition};
    return run_all(store, undo, &pending, error);
}

int krc_store_confirm_pending(struct krc_store *store, const char *topic, int32_t partition,
                              krc_error *error)
{
    struct krc_pending pending = {.topic = topic, .partition = partition};
    return run_all(store, confirm, &pending, error);
}

int krc_store_each_pending(struct krc_store *store, krc_store_pending_fn *each, void *arg,
                           krc_error *error)
{
    sqlite3_stmt *row = NULL;
    int sql = sqlite3_prepare_v2(store->db, each_pending, -1, &row, NULL), rc = 0;
    while (sql == SQLITE_OK && rc == 0 && (sql = sqlite3_step(row)) == SQLITE_ROW) {
        bool has_from = sqlite3_column_type(row, 5) != SQLITE_NULL;
        struct krc_pending pending = {
            .topic = (const char *)sqlite3_column_text(row, 0),
            .partition = sqlite3_column_int(row, 1),
            .owned_from = sqlite3_column_int64(row, 2),
            .member_id = (const char *)sqlite3_column_text(row, 3),
            .is_classic = sqlite3_column_int(row, 4) != 0,
            .from = has_from ? sqlite3_column_int64(row, 5) : -1,
            .to = sqlite3_column_int64(row, 6),
        };
        bool has_texts = pending.topic != NULL && pending.member_id != NULL;
        rc = has_texts ? krc_check_topic_name(pending.topic, error) : krc_fail_nomem(error, 1);
        if (rc == KRC_E_INVALID)
            rc = krc_store_fail_damaged(store, error, "invalid topic name");
        if (rc == KRC_OK && (!is_offset(row, 1) || sqlite3_column_int64(row, 1) > INT32_MAX))
            rc = krc_store_fail_damaged(store, error, "invalid partition");
        if (rc == KRC_OK && (!is_offset(row, 6) || (has_from && !is_offset(row, 5))))
            rc = krc_store_fail_damaged(store, error, "invalid pending offset");
        if (rc == KRC_OK)
            rc = each(arg, &pending);
        sql = SQLITE_OK;
    }
    if (sql != SQLITE_OK && sql != SQLITE_DONE)
        rc = krc_store_fail(store, error, "read pending commits");
    sqlite3_finalize(row);
    return rc;
}
