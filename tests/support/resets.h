/*
 * Reads a store's table of resets.  krc only writes it, for users who query the store.
 */
#ifndef KRC_TESTS_RESETS_H
#define KRC_TESTS_RESETS_H

#include "store/query.h"

typedef int each_reset_fn(void *arg, const char *group, const char *topic, int32_t partition,
                          const struct krc_store_reset *reset);

static inline int each_reset(struct krc_store *store, const char *group_id, each_reset_fn *each,
                             void *arg, krc_error *why)
{
    const char *sql =
        "SELECT group_id, topic, partition, time_ms, history, from_offset,"
        " to_offset, lost_from, lost_to, reason FROM @resets"
        " WHERE group_id = coalesce(?, group_id) ORDER BY group_id, topic, partition, id";
    struct krc_sql_query q = {.store = store};
    q.rc = sqlite3_prepare_v2(store->db, krc_store_sql(store, sql).text, -1, &q.statement, NULL);
    krc_sql_bind_text(&q, group_id);
    int rc;
    while ((rc = krc_sql_step(&q, "read resets", why)) == 1) {
        struct krc_store_reset reset = {
            .time_ms = krc_sql_known(q.statement, 3),
            .history = sqlite3_column_int(q.statement, 4),
            .from = krc_sql_known(q.statement, 5),
            .to = sqlite3_column_int64(q.statement, 6),
            .lost_from = sqlite3_column_int64(q.statement, 7),
            .lost_to = sqlite3_column_int64(q.statement, 8),
            .reason = krc_sql_text(q.statement, 9),
        };
        rc = each(arg, krc_sql_text(q.statement, 0), krc_sql_text(q.statement, 1),
                  sqlite3_column_int(q.statement, 2), &reset);
        if (rc != 0)
            break;
    }
    sqlite3_finalize(q.statement);
    return rc;
}

#endif
