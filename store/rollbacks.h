/*
 * Counts the transactions that SQLite rolls back by itself on an application's connection, such as
 * after ON CONFLICT ROLLBACK or a full disk.  Only SQLite's rollback hook shows them.  A connection
 * has one such hook, so all stores of a connection share one watch.
 */
#ifndef KRC_STORE_ROLLBACKS_H
#define KRC_STORE_ROLLBACKS_H

#include "store/store.h"

struct krc_rollback_watch;

/* Sets the connection's rollback hook.  Returns 1 if that is known to have replaced a hook of the
 * application, and otherwise 0. */
int krc_rollback_watch_open(struct krc_rollback_watch **watch, struct krc_store *store,
                            krc_error *error) KRC_MUST_USE;

/* Removes the hook, unless another store still uses the watch. */
void krc_rollback_watch_close(struct krc_rollback_watch *watch);

/* Neither a ROLLBACK statement nor a statement that fails outside of a transaction is counted. */
unsigned krc_rollback_count(const struct krc_rollback_watch *watch);

#endif
