/* Reads and writes the table "filtered", which counts the records that a filter has left out. */
#include "store_tables/filtered.h"

#include <stdlib.h>

#include "store/private.h"

#define OF_PARTITION " topic = %Q AND partition = %d"

int krc_store_create_filtered(struct krc_store *store, krc_error *error)
{
    static const char sql[] =
        "CREATE TABLE IF NOT EXISTS filtered ( -- records that were delivered, but left out\n"
        "  topic TEXT NOT NULL,\n"
        "  partition INT NOT NULL,\n"
        "  offset INT NOT NULL,           -- the committed one, or the one before\n"
        "  records INT NOT NULL,          -- of the account up to there\n"
        "  PRIMARY KEY (topic, partition, offset)\n"
        ") STRICT, WITHOUT ROWID";
    return krc_store_create(store, sql, "create the tables", error);
}

static int take_number(void *number, int count, char **values, char **names)
{
    (void)count, (void)names;
    *(int64_t *)number = values[0] != NULL ? strtoll(values[0], NULL, 10) : 0;
    return SQLITE_OK;
}

/* Runs and frees `sql`.  NULL means that its allocation failed. */
static int run(struct krc_store *store, char *sql, int64_t *number, krc_error *error)
{
    if (sql == NULL)
        return krc_fail_nomem(error, 1);
    int rc = sqlite3_exec(store->db, sql, take_number, number, NULL) == SQLITE_OK
                 ? KRC_OK
                 : krc_store_fail(store, error, "count filtered records");
    sqlite3_free(sql);
    return rc;
}

int krc_store_load_filtered(struct krc_store *store, const char *group, const char *topic,
                            int32_t partition, int64_t *records, krc_error *error)
{
    char *sql = sqlite3_mprintf("SELECT max(records) FROM offsets JOIN filtered USING (topic,"
                                " partition, offset) WHERE records BETWEEN 0 AND offset AND"
                                " group_id = %Q AND" OF_PARTITION,
                                group, topic, (int)partition);
    return run(store, sql, records, error);
}

int krc_store_put_filtered(struct krc_store *store, const char *group, const char *topic,
                           int32_t partition, int64_t records, int64_t previous, krc_error *error)
{
    char *sql = sqlite3_mprintf("DELETE FROM filtered WHERE offset <> %lld AND" OF_PARTITION ";"
                                "REPLACE INTO filtered SELECT topic, partition, offset, %lld FROM"
                                " offsets WHERE group_id = %Q AND" OF_PARTITION,
                                (long long)previous, topic, (int)partition, (long long)records,
                                group, topic, (int)partition);
    return run(store, sql, &records, error);
}
