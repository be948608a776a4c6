/*
 * Gives a group's rows to another group, in a store of krc's own.
 */
#ifndef KRC_STORE_TABLES_RENAME_GROUP_H
#define KRC_STORE_TABLES_RENAME_GROUP_H

#include "store/store.h"

/*
 * Renames a group, inside a transaction.  Returns KRC_E_STORE if both groups have an offset for the
 * same partition.
 */
int krc_store_rename_group(struct krc_store *store, const char *from, const char *to,
                           krc_error *error) KRC_MUST_USE;

#endif
