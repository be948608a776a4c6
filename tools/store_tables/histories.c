/*
 * Lists all histories in a replay's store.  This is a file of its own, because no consumer needs
 * it.
 */
#include "store_tables/histories.h"

#include <string.h>

#include "base/names.h"
#include "store/private.h"
#include "store/query.h"

int krc_store_begin_snapshot(struct krc_store *store, krc_error *error)
{
    KRC_TRY(krc_store_execute(store, "BEGIN", "read", error));
    return krc_store_refuse_found(store,
                                  "SELECT * FROM pragma_quick_check WHERE quick_check <> 'ok'",
                                  krc_store_fail_damaged, error);
}

/*
 * Reads an account, and returns whether it adds up.  SQLite does not check the constraints of a
 * read-only file.
 */
static bool take_account(sqlite3_stmt *row, struct krc_account *a)
{
    int64_t *counts[] = {&a->delivered, &a->aborted, &a->control,
                         &a->absent,    &a->lost,    &a->skipped};
    a->from = sqlite3_column_int64(row, 5);
    a->to = sqlite3_column_int64(row, 6);
    int64_t left = a->to - a->from;
    for (int i = 0; i < 6 && left >= 0; i++)
        left -= *counts[i] = sqlite3_column_int64(row, 7 + i);
    return left == 0;
}

static int pass_history(struct krc_store *store, sqlite3_stmt *row, krc_store_each_fn *each,
                        void *arg, krc_error *error)
{
    const struct krc_row_key key = {(const char *)sqlite3_column_text(row, 0),
                                    (const char *)sqlite3_column_text(row, 1),
                                    sqlite3_column_int(row, 2)};
    struct krc_stored stored = {.leader_epoch = (int32_t)krc_sql_known(row, 13),
                                .history = sqlite3_column_int(row, 3)};
    if (sqlite3_errcode(store->db) == SQLITE_NOMEM)
        return krc_fail_nomem(error, 1);
    if (key.group == NULL || key.topic == NULL || krc_check_topic_name(key.topic, NULL) < 0 ||
        key.partition < 0 || stored.history < 1)
        return krc_store_fail_damaged(store, error, "invalid key in the table histories");
    KRC_TRY(krc_store_check_row(store, row, KRC_HISTORIES_ROW, 4, &key, error));
    if (!take_account(row, &stored.account))
        return krc_store_fail_damaged(store, error, "an account does not add up");
    const void *id = sqlite3_column_blob(row, 4);
    if (id != NULL && sqlite3_column_bytes(row, 4) == sizeof stored.topic_id)
        memcpy(&stored.topic_id, id, sizeof stored.topic_id);
    return each(arg, key.group, key.topic, key.partition, &stored);
}

int krc_store_each_history(struct krc_store *store, krc_store_each_fn *each, void *arg,
                           krc_error *error)
{
    static const char of_member[] =
        "SELECT *, NULL FROM histories WHERE (topic, partition) NOT IN"
        " (SELECT topic, partition FROM pending)"
        " UNION SELECT h.*, NULL FROM pending_histories h JOIN pending USING (topic, partition)"
        " UNION SELECT *, NULL FROM stretches ORDER BY 2, 3, 4, 6, 7";
    static const char with_epochs[] =
        "SELECT *, (SELECT leader_epoch FROM offsets o WHERE (o.group_id, o.topic, o.partition,"
        " o.history, o.offset) = (h.group_id, h.topic, h.partition, h.history, h.to_offset))"
        " FROM histories h ORDER BY 2, 3, 4";
    sqlite3_int64 is_member;
    sqlite3_stmt *row;
    KRC_TRY(krc_store_query_number(store, "SELECT 1 FROM sqlite_schema WHERE name = 'stretches'",
                                   &is_member, error));
    const char *sql = is_member ? of_member : with_epochs;
    int rc = KRC_OK, code = sqlite3_prepare_v2(store->db, sql, -1, &row, NULL);
    while (row != NULL && rc == KRC_OK && (code = sqlite3_step(row)) == SQLITE_ROW)
        rc = pass_history(store, row, each, arg, error);
    if (rc == KRC_OK && code != SQLITE_DONE)
        rc = krc_store_fail(store, error, "read the histories");
    sqlite3_finalize(row);
    return rc;
}
