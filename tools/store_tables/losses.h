/*
 * Records which offsets an archive lacks, and why its later histories began.  For a store older
 * than version 3, both are derived from the resets, so its accounts may count more lost offsets
 * than these ranges cover.
 */
#ifndef KRC_STORE_TABLES_LOSSES_H
#define KRC_STORE_TABLES_LOSSES_H

#include "store/store.h"

/* The numeric values of these two enums are stored, so they must not change. */
enum krc_history_cause { KRC_HISTORY_FIRST, KRC_HISTORY_TRUNCATED, KRC_HISTORY_RECREATED };
enum krc_loss_kind { KRC_LOSS_LOST = 1, KRC_LOSS_SKIPPED };

struct krc_stored_cause {
    const char *topic;
    int32_t partition, history;
    enum krc_history_cause cause;
};

/* No record in [from, to) was archived. */
struct krc_stored_loss {
    const char *topic;
    int32_t partition, history;
    int64_t from, to;
    enum krc_loss_kind kind;
};

/*
 * These functions call `each` for all causes or losses, sorted by their fields.  `each` returns 0
 * to continue; any other value ends the walk and is returned.  A first history has no row.
 */
typedef int krc_stored_cause_fn(void *arg, const struct krc_stored_cause *row, krc_error *error);
typedef int krc_stored_loss_fn(void *arg, const struct krc_stored_loss *row, krc_error *error);
int krc_store_each_cause(struct krc_store *store, krc_stored_cause_fn *each, void *arg,
                         krc_error *error) KRC_MUST_USE;
int krc_store_each_loss(struct krc_store *store, krc_stored_loss_fn *each, void *arg,
                        krc_error *error) KRC_MUST_USE;

/* ---- Inside a transaction -------------------------------------------------------------------- */

int krc_store_create_losses(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* Fills the tables "causes" and "losses" from the stored resets of a partition, or of all
 * partitions if `topic` is NULL. */
int krc_store_derive_losses(struct krc_store *store, const char *topic, int32_t partition,
                            krc_error *error) KRC_MUST_USE;

int krc_store_put_cause(struct krc_store *store, const struct krc_stored_cause *row,
                        krc_error *error) KRC_MUST_USE;

/* Stores a loss.  If a loss of the same kind ends where it begins, the two are merged. */
int krc_store_put_loss(struct krc_store *store, const struct krc_stored_loss *row,
                       krc_error *error) KRC_MUST_USE;

/* Sets `to` to the end of the history's last loss, or to 0.  The store must be an archive's. */
int krc_store_find_last_loss(struct krc_store *store, struct krc_stored_loss *loss,
                             krc_error *error) KRC_MUST_USE;

/* Removes the losses at or after `from`, to undo a commit that the group has refused. */
int krc_store_withdraw_losses(struct krc_store *store, const char *topic, int32_t partition,
                              int64_t from, krc_error *error) KRC_MUST_USE;

#endif
