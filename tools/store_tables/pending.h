/*
 * Pending commits, for a sink that is a member of a group: its output counts only if the group
 * confirms the commit.  krc_store_create_pending_tables creates the tables, outside of a
 * transaction; krc_store_require_pending_tables checks that they still exist.  Inside a
 * transaction, krc_store_add_pending saves a partition's rows before they are overwritten.  Later
 * krc_store_confirm_pending deletes the saved rows, or krc_store_undo_pending restores them.  If
 * the new rows begin at another offset, the previous account is kept in the table "stretches".
 */
#ifndef KRC_STORE_TABLES_PENDING_H
#define KRC_STORE_TABLES_PENDING_H

#include "store/store.h"

struct krc_pending {
    const char *topic; /* only valid during the call */
    int32_t partition;
    int64_t owned_from; /* offset where this member took the partition over */
    /* The member that sent the commit.  The outcome is certain only once this member has left the
     * group.  The text is valid only during the call. */
    const char *member_id;
    bool is_classic;
    /* The previous offset (or -1) and the pending offset.  krc_store_add_pending ignores both. */
    int64_t from, to;
};
int krc_store_create_pending_tables(struct krc_store *store, krc_error *error) KRC_MUST_USE;
int krc_store_require_pending_tables(struct krc_store *store, krc_error *error) KRC_MUST_USE;
int krc_store_add_pending(struct krc_store *store, const struct krc_pending *pending,
                          krc_error *error) KRC_MUST_USE;
int krc_store_confirm_pending(struct krc_store *store, const char *topic, int32_t partition,
                              krc_error *error) KRC_MUST_USE;
int krc_store_undo_pending(struct krc_store *store, const char *topic, int32_t partition,
                           krc_error *error) KRC_MUST_USE;

/* `each` returns 0 to continue; any other value ends the walk and is returned. */
typedef int krc_store_pending_fn(void *arg, const struct krc_pending *pending);
int krc_store_each_pending(struct krc_store *store, krc_store_pending_fn *each, void *arg,
                           krc_error *error) KRC_MUST_USE;

#endif
