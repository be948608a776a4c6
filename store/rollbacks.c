/* Counts the transactions that SQLite rolls back by itself, with the connection's rollback hook. */
#include "store/rollbacks.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/private.h"

struct krc_rollback_watch {
    sqlite3 *db;
    /* A statement that never runs, and whose text contains the watch's address.  SQLite returns only
     * the argument of a previous hook, and this statement proves that the argument is a watch. */
    sqlite3_stmt *label;
    atomic_uint count;
    int users;
};

struct label {
    char text[64];
};

static struct label label_of(const void *watch)
{
    struct label label;
    snprintf(label.text, sizeof label.text, "SELECT 'krc watches rollbacks at %p'", watch);
    return label;
}

static bool is_watch(sqlite3 *db, const void *arg)
{
    struct label label = label_of(arg);
    for (sqlite3_stmt *s = NULL; (s = sqlite3_next_stmt(db, s)) != NULL;)
        if (sqlite3_sql(s) != NULL && strcmp(sqlite3_sql(s), label.text) == 0)
            return true;
    return false;
}

/* COMMIT and ROLLBACK count as read-only, and unlike queries they have no columns. */
static bool is_ending_transaction(sqlite3 *db)
{
    for (sqlite3_stmt *s = NULL; (s = sqlite3_next_stmt(db, s)) != NULL;)
        if (sqlite3_stmt_busy(s) && sqlite3_stmt_readonly(s) && sqlite3_column_count(s) == 0)
            return true;
    return false;
}

/*
 * SQLite calls the hook before it leaves the transaction, except if a COMMIT fails.  So in autocommit
 * mode only a COMMIT has lost a transaction, and otherwise any statement but ROLLBACK has.
 */
static void on_rollback(void *arg)
{
    struct krc_rollback_watch *watch = arg;
    if (is_ending_transaction(watch->db) == (sqlite3_get_autocommit(watch->db) != 0))
        atomic_fetch_add(&watch->count, 1);
}

static void free_watch(struct krc_rollback_watch *watch)
{
    sqlite3_finalize(watch->label);
    free(watch);
}

int krc_rollback_watch_open(struct krc_rollback_watch **out, struct krc_store *store,
                            krc_error *error)
{
    sqlite3 *db = store->db;
    struct krc_rollback_watch *watch = calloc(1, sizeof *watch);
    if (watch == NULL)
        return krc_fail_nomem(error, sizeof *watch);
    if (sqlite3_prepare_v2(db, label_of(watch).text, -1, &watch->label, NULL) != SQLITE_OK) {
        free(watch);
        return krc_store_fail(store, error, "watch for rollbacks");
    }
    watch->db = db;
    void *previous = sqlite3_rollback_hook(db, on_rollback, watch);
    if (is_watch(db, previous)) {
        sqlite3_rollback_hook(db, on_rollback, previous);
        free_watch(watch);
        watch = previous;
    }
    watch->users++;
    *out = watch;
    return previous != NULL && previous != watch;
}

void krc_rollback_watch_close(struct krc_rollback_watch *watch)
{
    if (--watch->users > 0)
        return;
    void *current = sqlite3_rollback_hook(watch->db, NULL, NULL);
    if (current != watch && is_watch(watch->db, current))
        sqlite3_rollback_hook(watch->db, on_rollback, current);
    free_watch(watch);
}

unsigned krc_rollback_count(const struct krc_rollback_watch *watch)
{
    return atomic_load(&watch->count);
}
