/* Writes the table of offset resets. */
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
