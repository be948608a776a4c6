/*
 * Reads and writes offsets, histories, epochs, partition counts and cluster ids (schema.c has the
 * columns).
 */
#include <stdio.h>
#include <string.h>

#include "store/query.h"

#define OFFSET_COLUMNS                                                                          \
    "SELECT o.group_id, o.topic, o.partition, o.history, o.offset, o.leader_epoch, o.metadata," \
    " o.commit_time_ms, o.settled, h.topic_id, h.from_offset, h.to_offset, h.delivered,"        \
    " h.aborted, h.control, h.absent, h.lost, h.skipped"                                        \
    " FROM @offsets o LEFT JOIN @histories h USING (group_id, topic, partition, history)"

static const char *const statements[KRC_STATEMENTS] = {
    [KRC_LOAD_OFFSET] = OFFSET_COLUMNS " WHERE o.group_id = ? AND o.topic = ? AND o.partition = ?",
    [KRC_EACH_OFFSET] = OFFSET_COLUMNS " WHERE o.group_id BETWEEN coalesce(?1, '') AND "
                                       "coalesce(?1, x'ff')" /* blobs follow all texts */
                                       " ORDER BY o.group_id, o.topic, o.partition",
    [KRC_LOAD_FIRST_RANGE] = "SELECT from_offset, to_offset FROM @histories WHERE group_id = ?"
                             " AND topic = ? AND partition = ? AND history = 1",
    [KRC_IS_LEFT_IN_DEFAULT] =
        "SELECT 1 FROM @offsets WHERE group_id = 'default' AND topic = ?2 AND partition = ?3"
        " AND NOT EXISTS (SELECT 1 FROM @offsets g JOIN @offsets d USING (topic, partition)"
        " WHERE g.group_id = ?1 AND d.group_id = 'default' AND g.topic = ?2)",
    [KRC_PUT_OFFSET] =
        "REPLACE INTO @offsets (group_id, topic, partition, history, offset,"
        " leader_epoch, metadata, commit_time_ms, settled) VALUES (?,?,?,?,?,?,?,?,?)",
    [KRC_PUT_HISTORY] =
        "REPLACE INTO @histories (group_id, topic, partition, history, topic_id,"
        " from_offset, to_offset, delivered, aborted, control, absent, lost, skipped)"
        " VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?)",
    [KRC_DELETE_OFFSET] = "DELETE FROM @offsets"
                          " WHERE group_id = ? AND topic = ? AND partition = ?",
    [KRC_DELETE_HISTORIES] = "DELETE FROM @histories"
                             " WHERE group_id = ? AND topic = ? AND partition = ?",
    [KRC_LOAD_EPOCHS] = "SELECT leader_epoch, first_offset FROM @epochs"
                        " WHERE group_id = ? AND topic = ? AND partition = ?"
                        " ORDER BY first_offset, leader_epoch < 0, leader_epoch",
    [KRC_PUT_EPOCH] = "INSERT INTO @epochs (group_id, topic, partition, leader_epoch, first_offset)"
                      " VALUES (?,?,?,?,?)",
    [KRC_DELETE_EPOCHS] = "DELETE FROM @epochs"
                          " WHERE group_id = ? AND topic = ? AND partition = ?",
    [KRC_LOAD_CLUSTER] = "SELECT cluster_id FROM @clusters WHERE group_id = ?",
    [KRC_PUT_CLUSTER] = "REPLACE INTO @clusters (group_id, cluster_id) VALUES (?,?)",
    [KRC_DELETE_CLUSTER] = "DELETE FROM @clusters WHERE group_id = ?1"
                           " AND NOT EXISTS (SELECT 1 FROM @offsets WHERE group_id = ?1)",
    [KRC_HAS_PARTITION_COUNTS] =
        "SELECT 1 FROM main.sqlite_schema WHERE name = '@partition_counts'",
    [KRC_LOAD_PARTITION_COUNT] =
        "SELECT partitions FROM @partition_counts WHERE group_id = ? AND topic = ?",
    [KRC_PUT_PARTITION_COUNT] =
        "INSERT INTO @partition_counts (group_id, topic, partitions) VALUES (?1, ?2, ?3)"
        " ON CONFLICT (group_id, topic) DO UPDATE SET partitions = min(partitions, ?3)",
    [KRC_DELETE_PARTITION_COUNT] =
        "DELETE FROM @partition_counts WHERE group_id = ?1 AND topic = ?2"
        " AND NOT EXISTS (SELECT 1 FROM @offsets WHERE group_id = ?1 AND topic = ?2)",
    [KRC_MOVE_OFFSETS] = "UPDATE @offsets SET leader_epoch = NULL, settled = 0 WHERE group_id = ?",
    [KRC_MOVE_HISTORIES] = "UPDATE @histories SET topic_id = NULL WHERE group_id = ?",
    [KRC_MOVE_EPOCHS] = "DELETE FROM @epochs WHERE group_id = ?",
};

static struct krc_sql_query query(struct krc_store *store, enum krc_statement which)
{
    return krc_sql_prepare(store, which, statements[which]);
}

/* ---- Partition counts ---------------------------------------------------------------------- */

/* The result is not cached, because the application may roll back the table's creation. */
static int has_counts(struct krc_store *store, krc_error *error)
{
    struct krc_sql_query q = query(store, KRC_HAS_PARTITION_COUNTS);
    int rc = krc_sql_step(&q, "read a partition count", error);
    krc_sql_finish(&q);
    return rc;
}

static struct krc_sql_query query_count(struct krc_store *store, enum krc_statement which,
                                        const char *group, const char *topic)
{
    struct krc_sql_query q = query(store, which);
    krc_sql_bind_text(&q, group);
    krc_sql_bind_text(&q, topic);
    return q;
}

int krc_store_load_partition_count(struct krc_store *store, const char *group, const char *topic,
                                   int32_t *count, krc_error *error)
{
    int rc = has_counts(store, error);
    if (rc <= 0)
        return rc;
    struct krc_sql_query q = query_count(store, KRC_LOAD_PARTITION_COUNT, group, topic);
    if ((rc = krc_sql_step(&q, "read a partition count", error)) == 1)
        *count = sqlite3_column_int(q.statement, 0);
    krc_sql_finish(&q);
    return rc;
}

int krc_store_put_partition_count(struct krc_store *store, const char *group, const char *topic,
                                  int32_t count, krc_error *error)
{
    int rc = has_counts(store, error);
    KRC_TRY(rc == 0 ? krc_store_create(store, krc_store_counts_schema, "create a table", error)
                    : rc);
    struct krc_sql_query q = query_count(store, KRC_PUT_PARTITION_COUNT, group, topic);
    krc_sql_bind_number(&q, count);
    return krc_sql_run(&q, "write a partition count", error);
}

static int delete_unused_count(struct krc_store *store, const char *group, const char *topic,
                               krc_error *error)
{
    int rc = has_counts(store, error);
    if (rc <= 0)
        return rc;
    struct krc_sql_query q = query_count(store, KRC_DELETE_PARTITION_COUNT, group, topic);
    return krc_sql_run(&q, "delete a partition count", error);
}

/* ---- Offsets and histories ----------------------------------------------------------------- */

static int read_stored(struct krc_store *store, sqlite3_stmt *row, struct krc_stored *stored,
                       krc_error *error)
{
    KRC_TRY(krc_store_check_row(store, row, KRC_OFFSETS_ROW, 0, NULL, error));
    KRC_TRY(krc_store_check_row(store, row, KRC_HISTORIES_ROW, 9, NULL, error));
    *stored = (struct krc_stored){
        .history = sqlite3_column_int(row, 3),
        .offset = sqlite3_column_int64(row, 4),
        .leader_epoch = (int32_t)krc_sql_known(row, 5),
        .metadata = krc_sql_text(row, 6),
        .commit_time_ms = krc_sql_known(row, 7),
        .settled = sqlite3_column_int(row, 8) != 0,
        .account =
            {
                .from = sqlite3_column_int64(row, 10),
                .to = sqlite3_column_int64(row, 11),
                .delivered = sqlite3_column_int64(row, 12),
                .aborted = sqlite3_column_int64(row, 13),
                .control = sqlite3_column_int64(row, 14),
                .absent = sqlite3_column_int64(row, 15),
                .lost = sqlite3_column_int64(row, 16),
                .skipped = sqlite3_column_int64(row, 17),
            },
    };
    if (sqlite3_column_bytes(row, 9) == sizeof stored->topic_id)
        memcpy(&stored->topic_id, sqlite3_column_blob(row, 9), sizeof stored->topic_id);
    return KRC_OK;
}

int krc_store_load(struct krc_store *store, const char *group, const char *topic, int32_t partition,
                   struct krc_stored *stored, krc_error *error)
{
    struct krc_sql_query q = query(store, KRC_LOAD_OFFSET);
    krc_sql_bind_partition(&q, group, topic, partition);
    int rc = krc_sql_step(&q, "read an offset", error);
    if (rc == 1) {
        int kept = read_stored(store, q.statement, stored, error);
        if (kept >= 0)
            kept = krc_sql_keep_text(store, &stored->metadata, error);
        rc = kept < 0 ? kept : rc;
    }
    krc_sql_finish(&q);
    return rc;
}

int krc_store_is_left_in_default(struct krc_store *store, const char *group, const char *topic,
                                 int32_t partition, krc_error *error)
{
    struct krc_sql_query q = query(store, KRC_IS_LEFT_IN_DEFAULT);
    krc_sql_bind_partition(&q, group, topic, partition);
    int rc = krc_sql_step(&q, "read an offset", error);
    krc_sql_finish(&q);
    return rc;
}

int krc_store_load_first_range(struct krc_store *store, const char *group, const char *topic,
                               int32_t partition, int64_t *from, int64_t *to, krc_error *error)
{
    struct krc_sql_query q = query(store, KRC_LOAD_FIRST_RANGE);
    krc_sql_bind_partition(&q, group, topic, partition);
    int rc = krc_sql_step(&q, "read an account", error);
    if (rc == 1) {
        *from = sqlite3_column_int64(q.statement, 0);
        *to = sqlite3_column_int64(q.statement, 1);
    }
    krc_sql_finish(&q);
    return rc;
}

int krc_store_put_account(struct krc_store *store, const char *group, const char *topic,
                          int32_t partition, const struct krc_stored *stored, krc_error *error)
{
    const struct krc_account *account = &stored->account;
    struct krc_sql_query q = query(store, KRC_PUT_HISTORY);
    krc_sql_bind_partition(&q, group, topic, partition);
    krc_sql_bind_number(&q, stored->history);
    krc_sql_bind_topic_id(&q, &stored->topic_id);
    krc_sql_bind_number(&q, account->from);
    krc_sql_bind_number(&q, account->to);
    krc_sql_bind_number(&q, account->delivered);
    krc_sql_bind_number(&q, account->aborted);
    krc_sql_bind_number(&q, account->control);
    krc_sql_bind_number(&q, account->absent);
    krc_sql_bind_number(&q, account->lost);
    krc_sql_bind_number(&q, account->skipped);
    return krc_sql_run(&q, "write an account", error);
}

int krc_store_put(struct krc_store *store, const char *group, const char *topic, int32_t partition,
                  const struct krc_stored *stored, krc_error *error)
{
    struct krc_sql_query q = query(store, KRC_PUT_OFFSET);
    krc_sql_bind_partition(&q, group, topic, partition);
    krc_sql_bind_number(&q, stored->history);
    krc_sql_bind_number(&q, stored->offset);
    krc_sql_bind_known(&q, stored->leader_epoch);
    krc_sql_bind_text(&q, stored->metadata == NULL ? "" : stored->metadata);
    krc_sql_bind_known(&q, stored->commit_time_ms);
    krc_sql_bind_number(&q, stored->settled);
    KRC_TRY(krc_sql_run(&q, "write an offset", error));
    return krc_store_put_account(store, group, topic, partition, stored, error);
}

int krc_store_delete(struct krc_store *store, const char *group, const char *topic,
                     int32_t partition, krc_error *error)
{
    struct krc_sql_query offset = query(store, KRC_DELETE_OFFSET);
    krc_sql_bind_partition(&offset, group, topic, partition);
    KRC_TRY(krc_sql_run(&offset, "delete an offset", error));
    struct krc_sql_query histories = query(store, KRC_DELETE_HISTORIES);
    krc_sql_bind_partition(&histories, group, topic, partition);
    KRC_TRY(krc_sql_run(&histories, "delete accounts", error));
    struct krc_sql_query cluster = query(store, KRC_DELETE_CLUSTER);
    krc_sql_bind_text(&cluster, group);
    KRC_TRY(krc_sql_run(&cluster, "delete a cluster id", error));
    KRC_TRY(delete_unused_count(store, group, topic, error));
    return krc_store_put_epochs(store, group, topic, partition, NULL, 0, error);
}

int krc_store_each(struct krc_store *store, const char *group, krc_store_each_fn *each, void *arg,
                   krc_error *error)
{
    struct krc_sql_query q = query(store, KRC_EACH_OFFSET);
    struct krc_stored stored;
    krc_sql_bind_text(&q, group);
    int rc;
    while ((rc = krc_sql_step(&q, "read offsets", error)) == 1) {
        rc = read_stored(store, q.statement, &stored, error);
        if (rc == KRC_OK)
            rc = each(arg, krc_sql_text(q.statement, 0), krc_sql_text(q.statement, 1),
                      sqlite3_column_int(q.statement, 2), &stored);
        if (rc != 0)
            break;
    }
    krc_sql_finish(&q);
    return rc;
}

static int stop_at_first_offset(void *arg, const char *group, const char *topic, int32_t partition,
                                const struct krc_stored *stored)
{
    (void)arg, (void)group, (void)topic, (void)partition, (void)stored;
    return 1;
}

int krc_store_has_offsets(struct krc_store *store, krc_error *error)
{
    return krc_store_each(store, NULL, stop_at_first_offset, NULL, error);
}

/* ---- Leader epochs -------------------------------------------------------------------------- */

int krc_store_load_epochs(struct krc_store *store, const char *group, const char *topic,
                          int32_t partition, struct krc_stored_epoch *list, int max,
                          krc_error *error)
{
    int count = 0, rc;
    if (store->version < 2)
        return 0;
    struct krc_sql_query q = query(store, KRC_LOAD_EPOCHS);
    krc_sql_bind_partition(&q, group, topic, partition);
    struct krc_row_key key = {group, topic, partition};
    while ((rc = krc_sql_step(&q, "read leader epochs", error)) == 1 && count < max) {
        rc = krc_store_check_row(store, q.statement, KRC_EPOCHS_ROW, 0, &key, error);
        if (rc < 0)
            break;
        list[count++] = (struct krc_stored_epoch){
            .epoch = sqlite3_column_int(q.statement, 0),
            .first_offset = sqlite3_column_int64(q.statement, 1),
        };
    }
    krc_sql_finish(&q);
    return rc < 0 ? rc : count;
}

int krc_store_put_epochs(struct krc_store *store, const char *group, const char *topic,
                         int32_t partition, const struct krc_stored_epoch *list, int count,
                         krc_error *error)
{
    struct krc_sql_query before = query(store, KRC_DELETE_EPOCHS);
    krc_sql_bind_partition(&before, group, topic, partition);
    KRC_TRY(krc_sql_run(&before, "write leader epochs", error));
    for (int i = 0; i < count; i++) {
        struct krc_sql_query q = query(store, KRC_PUT_EPOCH);
        krc_sql_bind_partition(&q, group, topic, partition);
        krc_sql_bind_number(&q, list[i].epoch);
        krc_sql_bind_number(&q, list[i].first_offset);
        KRC_TRY(krc_sql_run(&q, "write leader epochs", error));
    }
    return KRC_OK;
}

/* ---- Clusters ------------------------------------------------------------------------------- */

int krc_store_load_cluster(struct krc_store *store, const char *group, const char **cluster_id,
                           krc_error *error)
{
    if (store->version < 2)
        return 0;
    struct krc_sql_query q = query(store, KRC_LOAD_CLUSTER);
    krc_sql_bind_text(&q, group);
    return krc_sql_load_text(&q, "read a cluster id", cluster_id, error);
}

int krc_store_put_cluster(struct krc_store *store, const char *group, const char *cluster_id,
                          krc_error *error)
{
    struct krc_sql_query q = query(store, KRC_PUT_CLUSTER);
    krc_sql_bind_text(&q, group);
    krc_sql_bind_text(&q, cluster_id);
    return krc_sql_run(&q, "write a cluster id", error);
}

int krc_store_move(struct krc_store *store, const char *group, const char *cluster_id,
                   krc_error *error)
{
    for (int i = KRC_MOVE_OFFSETS; i <= KRC_MOVE_EPOCHS; i++) {
        struct krc_sql_query q = query(store, (enum krc_statement)i);
        krc_sql_bind_text(&q, group);
        KRC_TRY(krc_sql_run(&q, "move offsets to another cluster", error));
    }
    return krc_store_put_cluster(store, group, cluster_id, error);
}

/* This function is not in sinks.c, because every consumer with a store calls it. */
int krc_store_has_sink(struct krc_store *store, krc_error *error)
{
    if (store->attached)
        return 0;
    struct krc_sql_query q = krc_sql_prepare(store, KRC_HAS_SINK,
                                             "SELECT 1 WHERE EXISTS (SELECT 1 FROM @sinks)"
                                             " OR EXISTS (SELECT 1 FROM @settings)");
    int rc = krc_sql_step(&q, "read sinks", error);
    krc_sql_finish(&q);
    return rc;
}
