/*
 * Writes the samples of a replay's throughput.  Their table is optional: the first sample creates
 * it, so it needs no new version of the store.
 */
#include "store_tables/throughput.h"

#include <stdio.h>

#include "store/private.h"
#include "store/store.h"

static const char throughput_table[] =
    "CREATE TABLE IF NOT EXISTS throughput ( -- records written between two times\n"
    "  from_ms INT NOT NULL,\n"
    "  to_ms INT NOT NULL,\n"
    "  records INT NOT NULL\n"
    ") STRICT";

/*
 * Divides the whole time range into 256 equal parts, and merges the samples that end in the same
 * part.  The mean time of their records is preserved, so that a small and long sample does not
 * stretch the others.  The old rows are marked by negative ids.
 */
static const char merge_samples[] =
    "UPDATE throughput SET rowid = -rowid;"
    "INSERT INTO throughput (rowid, from_ms, to_ms, records)"
    " SELECT 1 + (to_ms - first) / width, max(min(from_ms),"
    " round(total(1.0 * records * (from_ms + to_ms)) / max(sum(records), 1)) - max(to_ms)),"
    " max(to_ms), sum(records) FROM throughput,"
    " (SELECT min(to_ms) AS first, (max(to_ms) - min(to_ms)) / 256 + 1 AS width FROM throughput)"
    " GROUP BY 1;"
    "DELETE FROM throughput WHERE rowid < 0";

int krc_store_add_sample(struct krc_store *store, int64_t from_ms, int64_t to_ms, int64_t records,
                         krc_error *error)
{
    char sql[sizeof throughput_table + 120];
    snprintf(sql, sizeof sql, "%s; INSERT INTO throughput VALUES (%lld, %lld, %lld)",
             throughput_table, (long long)(from_ms < to_ms ? from_ms : to_ms), (long long)to_ms,
             (long long)records);
    KRC_TRY(krc_store_create(store, sql, "write a sample", error));
    if (sqlite3_last_insert_rowid(store->db) <= 512)
        return KRC_OK;
    return krc_store_execute(store, merge_samples, "merge samples", error);
}
