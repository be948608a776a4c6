/* Reads and writes the table "first_schemas".  Earlier releases ignore it. */
#include "store_tables/first_schemas.h"

#include "store/query.h"

int krc_store_create_first_schemas(struct krc_store *store, krc_error *error)
{
    static const char sql[] =
        "CREATE TABLE IF NOT EXISTS first_schemas ( -- for --decode avro:FILE\n"
        "  topic TEXT NOT NULL,\n"
        "  partition INT NOT NULL,\n"
        "  is_value INT NOT NULL,\n"
        "  fingerprint INT NOT NULL,      -- of the schema in the file\n"
        "  schema_id INT,                 -- the first one; a hash for a UUID\n"
        "  former_id INT,                 -- the first one before the file changed\n"
        "  PRIMARY KEY (topic, partition, is_value)\n"
        ") STRICT, WITHOUT ROWID";
    return krc_store_create(store, sql, "create the tables", error);
}

int krc_store_load_first_schemas(struct krc_store *store, const char *topic, int32_t partition,
                                 struct krc_first_schema first[2], krc_error *error)
{
    struct krc_sql_query q =
        krc_sql_prepare(store, KRC_LOAD_FIRST_SCHEMAS,
                        "SELECT is_value <> 0, fingerprint, schema_id, former_id FROM first_schemas"
                        " WHERE topic = ? AND partition = ?");
    int rc;
    krc_sql_bind_partition(&q, NULL, topic, partition);
    while ((rc = krc_sql_step(&q, "read a sink", error)) == 1)
        first[sqlite3_column_int(q.statement, 0)] =
            (struct krc_first_schema){sqlite3_column_int64(q.statement, 1),
                                      krc_sql_known(q.statement, 2), krc_sql_known(q.statement, 3)};
    krc_sql_finish(&q);
    return rc;
}

int krc_store_find_first_schema(struct krc_store *store, const char *topic, bool is_value,
                                struct krc_first_schema *first, krc_error *error)
{
    struct krc_sql_query q = krc_sql_prepare(
        store, KRC_FIND_FIRST_SCHEMA,
        "SELECT schema_id FROM first_schemas WHERE topic = ? AND is_value = ?"
        " AND fingerprint = ? AND schema_id IS NOT NULL ORDER BY partition LIMIT 1");
    krc_sql_bind_text(&q, topic);
    krc_sql_bind_number(&q, is_value);
    krc_sql_bind_number(&q, first->fingerprint);
    int rc = krc_sql_step(&q, "read a sink", error);
    if (rc == 1)
        first->id = sqlite3_column_int64(q.statement, 0);
    krc_sql_finish(&q);
    return rc;
}

int krc_store_put_first_schemas(struct krc_store *store, const char *topic, int32_t partition,
                                const struct krc_first_schema first[2], krc_error *error)
{
    for (int is_value = 0; is_value < 2; is_value++) {
        if (first[is_value].id < 0 && first[is_value].former_id < 0)
            continue;
        struct krc_sql_query q = krc_sql_prepare(store, KRC_PUT_FIRST_SCHEMA,
                                                 "REPLACE INTO first_schemas VALUES (?,?,?,?,?,?)");
        krc_sql_bind_partition(&q, NULL, topic, partition);
        krc_sql_bind_number(&q, is_value);
        krc_sql_bind_number(&q, first[is_value].fingerprint);
        krc_sql_bind_known(&q, first[is_value].id);
        krc_sql_bind_known(&q, first[is_value].former_id);
        KRC_TRY(krc_sql_run(&q, "write a sink", error));
    }
    return KRC_OK;
}
