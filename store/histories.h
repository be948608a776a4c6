/*
 * All histories of a replay's store, also those that have ended.
 */
#ifndef KRC_STORE_HISTORIES_H
#define KRC_STORE_HISTORIES_H

#include "store/store.h"

/* Sorted by topic, partition and history.  It sets only `history`, `topic_id`, and the account's
 * `from`, `to`, `lost` and `skipped`. */
int krc_store_each_history(struct krc_store *store, krc_store_each_fn *each, void *arg,
                           krc_error *error) KRC_MUST_USE;

#endif
