/*
 * Checks whether an archive's segments can be read like a broker's log.  A run that has not ended
 * may have begun one more segment, and has not written its last markers.
 */
#include "store/plain_log.h"

#include "store/private.h"
#include "store/store.h"

#define OF_FIRST_HISTORY " WHERE topic = %Q AND partition = %d AND history = 1"

static int compare_log(struct krc_store *store, const struct krc_plain_log *log, krc_error *error)
{
    char sql[600];
    sqlite3_int64 found;
    sqlite3_snprintf(sizeof sql, sql,
                     "SELECT 1 + (lost + skipped = 0 AND (to_offset = %lld OR control = 0))"
                     " FROM histories NATURAL JOIN sinks" OF_FIRST_HISTORY,
                     (long long)log->checkpoint, log->topic, (int)log->partition);
    KRC_TRY(krc_store_query_number(store, sql, &found, error));
    if (found < 2)
        return found == 0 ? KRC_E_NOT_FOUND : 0;
    KRC_TRY(krc_store_query_number(store, "SELECT 1 FROM sqlite_schema WHERE name = 'files'",
                                   &found, error));
    if (found == 0)
        return 1; /* the first releases stored no list of files to compare with */
    sqlite3_snprintf(sizeof sql, sql,
                     "SELECT count(*) + (max(first_offset) < %lld) > %lld OR total(bytes) > %lld"
                     " OR max(last_offset) >= %lld FROM files" OF_FIRST_HISTORY,
                     (long long)log->last_base, (long long)log->segments, (long long)log->bytes,
                     (long long)log->end, log->topic, (int)log->partition);
    KRC_TRY(krc_store_query_number(store, sql, &found, error));
    return found == 0;
}

int krc_store_confirms_log(const char *path, const struct krc_plain_log *log, krc_error *error)
{
    struct krc_store *store;
    KRC_TRY(krc_store_open(&store, path, KRC_STORE_READ_ONLY, error));
    int rc = compare_log(store, log, error);
    krc_store_close(store);
    return rc;
}
