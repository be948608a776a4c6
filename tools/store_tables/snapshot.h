/*
 * A store in memory, for a replay whose state is kept elsewhere, and its rows as JSON:
 *
 *     "TABLE": [{"COLUMN": VALUE, ...}, ...], ...
 */
#ifndef KRC_STORE_TABLES_SNAPSHOT_H
#define KRC_STORE_TABLES_SNAPSHOT_H

#include "base/strbuf.h"
#include "base/json.h"
#include "store/store.h"

/*
 * Opens a store in memory, with all tables of a replay to files.  `name` is for messages.  Close
 * the store even after an error.
 */
int krc_store_open_in_memory(struct krc_store **store, const char *name,
                             krc_error *error) KRC_MUST_USE;

/* Selects the rows of one partition.  A NULL key selects the replay's settings instead. */
struct krc_snapshot_key {
    const char *group, *topic;
    int32_t partition;
};

/*
 * Adds the selected rows to a JSON object, with one member per table.  To bound the size of the
 * JSON and of the store, it first deletes all resets of the partition except the last 100, and all
 * file rows except the first and the last.  The files' intermediate checksums are left out of the
 * JSON.
 */
int krc_snapshot_take(struct krc_store *store, const struct krc_snapshot_key *key,
                      struct krc_strbuf *json, krc_error *error) KRC_MUST_USE;

/* Moves `records` from delivered to lost in the account of a history. */
int krc_snapshot_lose(struct krc_store *store, const struct krc_snapshot_key *key, int32_t history,
                      int64_t records, krc_error *error) KRC_MUST_USE;

/*
 * Replaces the selected rows by the rows in `object`.  Call it outside a transaction.  Returns
 * KRC_E_STORE if the new rows violate a constraint.
 */
int krc_snapshot_restore(struct krc_store *store, const struct krc_snapshot_key *key,
                         const struct krc_json *object, krc_error *error) KRC_MUST_USE;

#endif
