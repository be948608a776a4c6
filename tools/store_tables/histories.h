/* Lists the current and ended histories of a replay's store, for a reader of its archive. */
#ifndef KRC_STORE_TABLES_HISTORIES_H
#define KRC_STORE_TABLES_HISTORIES_H

#include "store/store.h"

/*
 * Begins a read transaction, so that a replay's later commits stay invisible.  Returns KRC_E_STORE
 * if the store is damaged.
 */
int krc_store_begin_snapshot(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/*
 * Calls `each` for all histories, sorted by topic, partition, history and offsets, and without the
 * effects of pending commits.  A member of a group has a row for each contiguous range that it has
 * read.  A row has only `history`, `topic_id`, `account`, and the `leader_epoch` at the account's
 * end, which is unknown for a member.
 */
int krc_store_each_history(struct krc_store *store, krc_store_each_fn *each, void *arg,
                           krc_error *error) KRC_MUST_USE;

#endif
