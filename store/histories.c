/*
 * A file of its own, because no consumer needs it.
 */
#include "store/histories.h"

#include <string.h>

#include "store/private.h"

static int pass_history(sqlite3_stmt *row, krc_store_each_fn *each, void *arg, krc_error *error)
{
    const char *group = (const char *)sqlite3_column_text(row, 0);
    const char *topic = (const char *)sqlite3_column_text(row, 1);
    const void *id = sqlite3_column_blob(row, 4);
    struct krc_stored stored = {.history = sqlite3_column_int(row, 3),
                                .account = {.from = sqlite3_column_int64(row, 5),
                                            .to = sqlite3_column_int64(row, 6),
                                            .lost = sqlite3_column_int64(row, 7),
                                            .skipped = sqlite3_column_int64(row, 8)}};
    if (group == NULL || topic == NULL)
        return krc_fail_nomem(error, 1);
    if (id != NULL && sqlite3_column_bytes(row, 4) == sizeof stored.topic_id)
        memcpy(&stored.topic_id, id, sizeof stored.topic_id);
    return each(arg, group, topic, sqlite3_column_int(row, 2), &stored);
}

int krc_store_each_history(struct krc_store *store, krc_store_each_fn *each, void *arg,
                           krc_error *error)
{
    static const char sql[] = "SELECT group_id, topic, partition, history, topic_id, from_offset,"
                              " to_offset, lost, skipped FROM histories ORDER BY 2, 3, 4";
    sqlite3_stmt *row;
    int rc = KRC_OK, code = sqlite3_prepare_v2(store->db, sql, -1, &row, NULL);
    while (row != NULL && rc == KRC_OK && (code = sqlite3_step(row)) == SQLITE_ROW)
        rc = pass_history(row, each, arg, error);
    if (rc == KRC_OK && code != SQLITE_DONE)
        rc = krc_store_fail(store, error, "read the histories");
    sqlite3_finalize(row);
    return rc;
}
