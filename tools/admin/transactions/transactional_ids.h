/*
 * Parses records of the transaction log, __transaction_state; and collects transactional ids, also
 * from a cluster.
 */
#ifndef KRC_ADMIN_TRANSACTIONS_TRANSACTIONAL_IDS_H
#define KRC_ADMIN_TRANSACTIONS_TRANSACTIONAL_IDS_H

#include "admin/transactions/transactions.h"
#include "base/arena.h"
#include "base/error.h"

/* Parses a key.  Returns 1 with `id` pointing into the key, or 0 for a key of another type. */
int krc_transaction_key_read(struct krc_bytes key, struct krc_bytes *id,
                             krc_error *error) KRC_MUST_USE;

struct krc_transaction_note {
    int64_t producer_id;
    /* The producer id of the previous transaction, or -1 if it is unchanged or unknown. */
    int64_t previous_producer_id;
    /* The producer id of the next transaction, or -1 if it is unchanged or unknown. */
    int64_t next_producer_id;
};
int krc_transaction_note_read(struct krc_bytes value, struct krc_transaction_note *note,
                              struct krc_arena *arena, krc_error *error) KRC_MUST_USE;

/* Records the transactional id of a producer id, unless this producer id is already known. */
int krc_transactional_ids_put(krc_transactional_ids *ids, int64_t producer_id,
                              struct krc_bytes name, struct krc_transactional_id **id,
                              krc_error *error) KRC_MUST_USE;

/* Sets the state that a coordinator reports. */
int krc_transactional_ids_set_state(krc_transactional_ids *ids, struct krc_transactional_id *id,
                                    struct krc_bytes state, krc_error *error) KRC_MUST_USE;

/* Returns the i-th id in insertion order, or NULL after the last. */
struct krc_transactional_id *krc_transactional_ids_at(const krc_transactional_ids *ids, size_t i);

#endif
