/*
 * Renames a group in a store.  This is a file of its own, because a plain consumer never does this.
 */
#include "store_tables/rename_group.h"

#include "store/private.h"

int krc_store_rename_group(struct krc_store *store, const char *from, const char *to,
                           krc_error *error)
{
    static const char *const tables[] = {"offsets", "histories", "resets", "epochs", "clusters"};
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        char *sql =
            sqlite3_mprintf("UPDATE %s SET group_id = %Q WHERE group_id = %Q", tables[i], to, from);
        if (sql == NULL)
            return krc_fail_nomem(error, 1);
        int code = sqlite3_exec(store->db, sql, NULL, NULL, NULL);
        sqlite3_free(sql);
        if (code != SQLITE_OK)
            return krc_store_fail(store, error, "rename the group");
    }
    return KRC_OK;
}
