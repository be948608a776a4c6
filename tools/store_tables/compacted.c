/*
 * Reads and writes the tables "policies" and "compacted".  Earlier releases know only "compacted",
 * whose rows are never deleted.
 */
#include "store_tables/compacted.h"

#include "store/private.h"

enum { COMPACTED_SQL_SIZE = 2048 };

/* The column policies.compacted.  Earlier releases take any value but 0 for a compacted topic. */
enum { COLUMN_DELETE, COLUMN_COMPACT, COLUMN_UNCONFIRMED };

#define OF_POLICY_PARTITION " WHERE topic = %Q AND partition = %d"

int krc_store_create_compacted(struct krc_store *store, krc_error *error)
{
    static const char sql[] = "CREATE TABLE IF NOT EXISTS compacted ( -- by cleanup.policy\n"
                              "  topic TEXT NOT NULL,\n"
                              "  partition INT NOT NULL,\n"
                              "  PRIMARY KEY (topic, partition)\n"
                              ") STRICT, WITHOUT ROWID;\n"
                              "CREATE TABLE IF NOT EXISTS policies ( -- as the last run was told\n"
                              "  topic TEXT NOT NULL,\n"
                              "  partition INT NOT NULL,\n"
                              "  history INT NOT NULL,\n"
                              "  compacted INT NOT NULL,\n"
                              "  PRIMARY KEY (topic, partition, history)\n"
                              ") STRICT, WITHOUT ROWID";
    return krc_store_create(store, sql, "create the tables", error);
}

static int put_compacted(struct krc_store *store, const struct krc_policy_key *key,
                         krc_error *error)
{
    char sql[COMPACTED_SQL_SIZE];
    sqlite3_snprintf(sizeof sql, sql, "INSERT OR IGNORE INTO compacted VALUES (%Q, %d)", key->topic,
                     (int)key->partition);
    KRC_TRY(krc_store_create_compacted(store, error));
    return krc_store_execute(store, sql, "note that the topic is compacted", error);
}

int krc_store_put_policy(struct krc_store *store, const struct krc_policy_key *key,
                         enum krc_stored_policy policy, krc_error *error)
{
    char sql[COMPACTED_SQL_SIZE];
    KRC_TRY(policy == KRC_POLICY_COMPACT ? put_compacted(store, key, error)
                                         : krc_store_create_compacted(store, error));
    int column = policy == KRC_POLICY_DELETE    ? COLUMN_DELETE
                 : policy == KRC_POLICY_COMPACT ? COLUMN_COMPACT
                                                : COLUMN_UNCONFIRMED;
    sqlite3_snprintf(sizeof sql, sql, "REPLACE INTO policies VALUES (%Q, %d, %d, %d)", key->topic,
                     (int)key->partition, (int)key->history, column);
    return krc_store_execute(store, sql, "note the topic's policy", error);
}

int krc_store_load_policy(struct krc_store *store, const struct krc_policy_key *key,
                          krc_error *error)
{
    char sql[COMPACTED_SQL_SIZE];
    sqlite3_int64 tables, found = 0;
    KRC_TRY(krc_store_query_number(
        store, "SELECT count(*) FROM sqlite_schema WHERE name IN ('compacted', 'policies')",
        &tables, error));
    sqlite3_snprintf(sizeof sql, sql,
                     "SELECT 1 + compacted FROM policies" OF_POLICY_PARTITION " AND history = %d",
                     key->topic, (int)key->partition, (int)key->history);
    if (tables > 1)
        KRC_TRY(krc_store_query_number(store, sql, &found, error));
    if (found > 0)
        return found - 1 == COLUMN_DELETE        ? KRC_POLICY_DELETE
               : found - 1 == COLUMN_UNCONFIRMED ? KRC_POLICY_UNCONFIRMED
                                                 : KRC_POLICY_COMPACT;
    if (tables == 0)
        return KRC_POLICY_UNKNOWN;
    sqlite3_snprintf(sizeof sql, sql, "SELECT count(*) FROM compacted WHERE topic = %Q",
                     key->topic);
    KRC_TRY(krc_store_query_number(store, sql, &found, error));
    return found > 0 ? KRC_POLICY_ONCE_COMPACT : KRC_POLICY_UNKNOWN;
}
