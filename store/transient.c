/* Opens a store in memory. */
#include <stdlib.h>
#include <string.h>

#include "store/private.h"
#include "store/store.h"

int krc_store_open_transient(struct krc_store **store, const char *name, krc_error *error)
{
    enum { FLAGS = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX };
    struct krc_store *s = *store = calloc(1, sizeof *s);
    if (s == NULL || (s->path = strdup(name)) == NULL)
        return krc_fail_nomem(error, sizeof *s);
    s->version = KRC_STORE_SCHEMA_VERSION;
    KRC_TRY(krc_store_require_sqlite(error));
    if (sqlite3_open_v2(":memory:", &s->db, FLAGS, NULL) != SQLITE_OK)
        return krc_store_fail(s, error, "create the tables");
    return krc_store_make_tables(s, error);
}
