/* Inspects the application's transaction, for a store that uses the application's connection. */
#ifndef KRC_STORE_HOST_H
#define KRC_STORE_HOST_H

#include "store/store.h"

/* Returns whether the store's rows, if they were read now, would be those that are committed.  That
 * is so unless the open transaction may be one in which the store has written. */
bool krc_store_shows_durable(const struct krc_store *store);

/* Returns whether a transaction is open that has neither read nor written yet. */
bool krc_store_is_deferred(const struct krc_store *store);

/*
 * Looks for a database from ATTACH that the open transaction writes to, and that SQLite would not
 * commit atomically with the store.  Returns 1 with its name, or 0.  It fails only if SQLite has
 * rolled the transaction back.
 *
 * BEGIN IMMEDIATE locks all databases for writing, so a lock proves a write only while the main
 * database has none.
 */
int krc_store_find_second_file(struct krc_store *store, char *name, size_t size,
                               krc_error *error) KRC_MUST_USE;

/* Returns whether a file is an application's database that has the table of krc.sql; false also if it cannot
 * be read. */
bool krc_file_has_checkpoints(const char *path);

#endif
