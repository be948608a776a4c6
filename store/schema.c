/*
 * The SQL that creates the tables, and checks that they exist.
 */
#include <assert.h>
#include <stdio.h>

#include "store/private.h"
#include "store/store.h"

/*
 * The tables, which docs/reference/store.md explains.  SQLite stores these comments: `.schema` shows them.
 * NULL means unknown; times are in milliseconds since 1970-01-01 UTC.
 */
const char krc_store_schema[] =
    "CREATE TABLE @offsets (           -- committed offsets\n"
    "  group_id TEXT NOT NULL,\n"
    "  topic TEXT NOT NULL,\n"
    "  partition INT NOT NULL CHECK (partition BETWEEN 0 AND 0x7fffffff),\n"
    "  history INT NOT NULL           -- increases when offsets get other records\n"
    "    CHECK (history BETWEEN 1 AND 0x7fffffff),\n"
    "  offset INT NOT NULL            -- next offset to read\n"
    "    CHECK (offset >= 0),\n"
    "  leader_epoch INT               -- of the record before `offset`\n"
    "    CHECK (leader_epoch BETWEEN 0 AND 0x7fffffff),\n"
    "  metadata TEXT NOT NULL,\n"
    "  commit_time_ms INT,\n"
    "  settled INT NOT NULL           -- 1: all earlier transactions have ended\n"
    "    CHECK (settled IN (0, 1)),\n"
    "  PRIMARY KEY (group_id, topic, partition)\n"
    ") STRICT, WITHOUT ROWID;\n"

    "CREATE TABLE @histories (         -- accounts of [from_offset, to_offset)\n"
    "  group_id TEXT NOT NULL,\n"
    "  topic TEXT NOT NULL,\n"
    "  partition INT NOT NULL,\n"
    "  history INT NOT NULL,\n"
    "  topic_id BLOB                  -- 16 bytes\n"
    "    CHECK (length(topic_id) = 16),\n"
    "  from_offset INT NOT NULL,\n"
    "  to_offset INT NOT NULL,\n"
    "  delivered INT NOT NULL,\n"
    "  aborted INT NOT NULL,\n"
    "  control INT NOT NULL,\n"
    "  absent INT NOT NULL,\n"
    "  lost INT NOT NULL,\n"
    "  skipped INT NOT NULL,\n"
    "  PRIMARY KEY (group_id, topic, partition, history),\n"
    "  CONSTRAINT account_adds_up CHECK (\n"
    "    delivered + aborted + control + absent + lost + skipped = to_offset - from_offset)\n"
    ") STRICT, WITHOUT ROWID;\n"

    "CREATE TABLE @resets (            -- resets of the position\n"
    "  id INTEGER PRIMARY KEY,        -- in chronological order\n"
    "  time_ms INT,\n"
    "  group_id TEXT NOT NULL,\n"
    "  topic TEXT NOT NULL,\n"
    "  partition INT NOT NULL,\n"
    "  history INT NOT NULL,          -- the new one\n"
    "  from_offset INT,\n"
    "  to_offset INT NOT NULL,\n"
    "  lost_from INT NOT NULL,        -- lost offsets; empty: none or unknown\n"
    "  lost_to INT NOT NULL,\n"
    "  reason TEXT NOT NULL\n"
    ") STRICT;\n"
    "CREATE INDEX @resets_of ON @resets (group_id, topic, partition);\n";

/* Additions of version 2. */
const char krc_store_schema_2[] =
    "CREATE TABLE @epochs (            -- leader epochs read, in the newest history\n"
    "  group_id TEXT NOT NULL,\n"
    "  topic TEXT NOT NULL,\n"
    "  partition INT NOT NULL,\n"
    "  leader_epoch INT NOT NULL      -- -1: unknown\n"
    "    CHECK (leader_epoch BETWEEN -1 AND 0x7fffffff),\n"
    "  first_offset INT NOT NULL      -- first offset read in this epoch\n"
    "    CHECK (first_offset >= 0),\n"
    "  PRIMARY KEY (group_id, topic, partition, leader_epoch)\n"
    ") STRICT, WITHOUT ROWID;\n"

    "CREATE TABLE @clusters (          -- the cluster of a group's offsets\n"
    "  group_id TEXT NOT NULL PRIMARY KEY,\n"
    "  cluster_id TEXT NOT NULL\n"
    ") STRICT, WITHOUT ROWID;\n";

const char krc_store_sink_schema[] =
    "CREATE TABLE @sinks (             -- committed positions in output files\n"
    "  topic TEXT NOT NULL,\n"
    "  partition INT NOT NULL,\n"
    "  history INT NOT NULL,\n"
    "  file_offset INT NOT NULL,      -- first offset in the newest file\n"
    "  length INT NOT NULL,           -- committed bytes of that file\n"
    "  max_timestamp_ms INT,          -- highest of all batches\n"
    "  PRIMARY KEY (topic, partition, history)\n"
    ") STRICT, WITHOUT ROWID;\n"

    "CREATE TABLE @settings (          -- settings of a sink\n"
    "  name TEXT NOT NULL PRIMARY KEY,\n"
    "  value TEXT NOT NULL\n"
    ") STRICT, WITHOUT ROWID;\n";

const char krc_store_counts_schema[] =
    "CREATE TABLE @partition_counts (  -- later partitions start at their beginning\n"
    "  group_id TEXT NOT NULL,\n"
    "  topic TEXT NOT NULL,\n"
    "  partitions INT NOT NULL        -- when the group first read the topic with latest\n"
    "    CHECK (partitions BETWEEN 0 AND 0x7fffffff),\n"
    "  PRIMARY KEY (group_id, topic)\n"
    ") STRICT, WITHOUT ROWID;\n";

const char krc_store_version_schema[] = "CREATE TABLE @schema (version INT NOT NULL) STRICT;\n";

/* ---- Missing tables ------------------------------------------------------------------------- */

static int fail_missing(struct krc_store *store, krc_error *error, const char *table)
{
    return krc_fail(
        error, KRC_E_STORE,
        "the offset store %s has no table \"%s\"; restore it from a backup, or use another file",
        store->path, table);
}

int krc_store_require(struct krc_store *store, const char *tables, krc_error *error)
{
    char sql[512];
    int len = snprintf(sql, sizeof sql,
                       "WITH wanted(t) AS (VALUES %s) SELECT t FROM wanted WHERE NOT EXISTS (SELECT"
                       " 1 FROM main.sqlite_schema WHERE sql LIKE 'CREATE TABLE%%'"
                       " AND lower(name) = t)",
                       tables);
    assert((size_t)len < sizeof sql);
    (void)len;
    return krc_store_refuse_found(store, sql, fail_missing, error);
}

int krc_store_require_tables(struct krc_store *store, krc_error *error)
{
    char tables[160];
    snprintf(tables, sizeof tables, "('@offsets'), ('@histories'), ('@resets')%s%s",
             store->version < 2 ? "" : ", ('@epochs'), ('@clusters')",
             store->attached ? "" : ", ('sinks'), ('settings')");
    return krc_store_require(store, tables, error);
}

int krc_store_require_sinks_table(struct krc_store *store, const char *table, krc_error *error)
{
    char tables[128];
    sqlite3_int64 is_begun;
    KRC_TRY(
        krc_store_query_number(store, "SELECT EXISTS (SELECT 1 FROM offsets)", &is_begun, error));
    snprintf(tables, sizeof tables, "('%s')", table);
    return is_begun ? krc_store_require(store, tables, error) : KRC_OK;
}
