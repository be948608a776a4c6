/*
 * Records whether the topic of an archive's history was compacted when a replay last read it.
 * Pruning spares a history unless it is known not to be.  The first known policy creates the tables.
 */
#ifndef KRC_STORE_TABLES_COMPACTED_H
#define KRC_STORE_TABLES_COMPACTED_H

#include "store/store.h"

enum krc_stored_policy {
    KRC_POLICY_UNKNOWN,
    /* It was "delete", but a later run wrote records for which nothing confirmed that. */
    KRC_POLICY_UNCONFIRMED,
    KRC_POLICY_DELETE,
    KRC_POLICY_COMPACT,
    /* No cleanup policy is stored for this history, but a topic of this name was once compacted. */
    KRC_POLICY_ONCE_COMPACT,
};

struct krc_policy_key {
    const char *topic;
    int32_t partition, history;
};

int krc_store_create_compacted(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* Stores `policy`, which is UNCONFIRMED, DELETE or COMPACT.  Call it inside a transaction. */
int krc_store_put_policy(struct krc_store *store, const struct krc_policy_key *key,
                         enum krc_stored_policy policy, krc_error *error) KRC_MUST_USE;

/* Returns the history's stored cleanup policy, as an enum krc_stored_policy. */
int krc_store_load_policy(struct krc_store *store, const struct krc_policy_key *key,
                          krc_error *error) KRC_MUST_USE;

#endif
