/* Reads and writes the table of offset resets. */
#include "store/query.h"

int krc_store_add_reset(struct krc_store *store, const char *group, const char *topic,
                        int32_t partition, const struct krc_store_reset *reset, krc_error *error)
{
    struct krc_sql_query q = krc_sql_prepare(
        store, KRC_ADD_RESET,
        "INSERT INTO @resets (group_id, topic, partition, time_ms, history,"
        " from_offset, to_offset, lost_from, lost_to, reason) VALUES (?,?,?,?,?,?,?,?,?,?)");
    krc_sql_bind_partition(&q, group, topic, partition);
    krc_sql_bind_known(&q, reset->time_ms);
    krc_sql_bind_number(&q, reset->history);
    krc_sql_bind_known(&q, reset->from);
    krc_sql_bind_number(&q, reset->to);
    krc_sql_bind_number(&q, reset->lost_from);
    krc_sql_bind_number(&q, reset->lost_to);
    krc_sql_bind_text(&q, reset->reason);
    return krc_sql_run(&q, "write a reset", error);
}

int krc_store_each_reset(struct krc_store *store, const char *group, krc_store_each_reset_fn *each,
                         void *arg, krc_error *error)
{
    struct krc_sql_query q = krc_sql_prepare(
        store, KRC_EACH_RESET,
        "SELECT group_id, topic, partition, time_ms, history, from_offset,"
        " to_offset, lost_from, lost_to, reason FROM @resets"
        " WHERE group_id = coalesce(?, group_id) ORDER BY group_id, topic, partition, id");
    krc_sql_bind_text(&q, group);
    int rc;
    while ((rc = krc_sql_step(&q, "read resets", error)) == 1) {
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
    krc_sql_finish(&q);
    return rc;
}
