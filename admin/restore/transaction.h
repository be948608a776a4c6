/*
 * The producer id of a restore, and its transactions.  Each has an epoch of its own, so that no
 * delayed request of one can affect the next.
 */
#ifndef KRC_ADMIN_RESTORE_TRANSACTION_H
#define KRC_ADMIN_RESTORE_TRANSACTION_H

#include "consumer/driver/client.h"

struct krc_restore_txn {
    struct krc_client *client;
    const char *id; /* the transactional id; NULL: the producer is only idempotent */
    int64_t producer_id;
    int16_t epoch;
};

/* Whether we may write with this id: 1 or 0.  It changes nothing in the cluster. */
int krc_restore_txn_is_allowed(const struct krc_restore_txn *txn, const char *topic,
                               krc_error *error) KRC_MUST_USE;

/* Begins a new epoch.  When it returns, the id's last transaction has its markers in all logs; if
 * it was still open, it is aborted. */
int krc_restore_txn_fence(struct krc_restore_txn *txn, krc_error *error) KRC_MUST_USE;

/* Without an id these do nothing.  KRC_E_FENCED: the epoch is over. */
int krc_restore_txn_begin(const struct krc_restore_txn *txn, const char *topic, int32_t *partitions,
                          int32_t count, krc_error *error) KRC_MUST_USE;
int krc_restore_txn_commit(const struct krc_restore_txn *txn, krc_error *error) KRC_MUST_USE;

/* KRC_E_FENCED if a broker's error code says that the epoch is over; else KRC_OK. */
int krc_restore_txn_check(const struct krc_restore_txn *txn, int16_t code,
                          krc_error *error) KRC_MUST_USE;

#endif
