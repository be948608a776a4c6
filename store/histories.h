/*
 * All histories of a replay's store, also those that have ended, for a reader of its archive.
 */
#ifndef KRC_STORE_HISTORIES_H
#define KRC_STORE_HISTORIES_H

#include "store/store.h"

/* From now on the store shows one moment, whatever a replay commits.  KRC_E_STORE: it is damaged. */
int krc_store_begin_snapshot(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* Sorted by topic, partition, history and offsets, and without the effects of pending commits.  A
 * member of a group has a row for each of its stretches.  It sets only `history`, `topic_id`,
 * `account`, and the `leader_epoch` at the account's end, which is unknown for a member. */
int krc_store_each_history(struct krc_store *store, krc_store_each_fn *each, void *arg,
                           krc_error *error) KRC_MUST_USE;

#endif
