/*
 * A store in memory, for a replay whose state is kept elsewhere, and its rows as JSON:
 *
 *     "TABLE": [{"COLUMN": VALUE, ...}, ...], ...
 */
#ifndef KRC_STORE_SNAPSHOT_H
#define KRC_STORE_SNAPSHOT_H

#include "base/strbuf.h"
#include "base/json.h"
#include "store/store.h"

/* It has all tables of a replay to files.  `name` is for messages.  Close it also after an error. */
int krc_store_open_in_memory(struct krc_store **store, const char *name,
                             krc_error *error) KRC_MUST_USE;

/* Selects the rows of a partition; NULL selects the settings. */
struct krc_snapshot_key {
    const char *group, *topic;
    int32_t partition;
};

/* Adds members to a JSON object.  So that neither it nor the store grows, this forgets all but the
 * partition's last 100 resets, and its first and last file, whose marks it leaves out. */
int krc_snapshot_take(struct krc_store *store, const struct krc_snapshot_key *key,
                      struct krc_strbuf *json, krc_error *error) KRC_MUST_USE;

/* Counts so many of a history's delivered records as lost. */
int krc_snapshot_lose(struct krc_store *store, const struct krc_snapshot_key *key, int32_t history,
                      int64_t records, krc_error *error) KRC_MUST_USE;

/* Replaces the rows, outside of a transaction.  KRC_E_STORE: they break the tables' constraints. */
int krc_snapshot_restore(struct krc_store *store, const struct krc_snapshot_key *key,
                         const struct krc_json *object, krc_error *error) KRC_MUST_USE;

#endif
