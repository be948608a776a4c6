/*
 * The producer id of a restore, and its transactions.  Each transaction has an epoch of its own, so
 * that no delayed request of one can affect the next.
 */
#ifndef KRC_BACKUP_RESTORE_TRANSACTION_H
#define KRC_BACKUP_RESTORE_TRANSACTION_H

#include "consumer/driver/client.h"
#include "protocol/apis.h"

/* Set the first four fields, and leave the others zero. */
struct krc_restore_txn {
    struct krc_client *client;
    const char *id; /* the transactional id; NULL: the producer is only idempotent */
    /* The transaction timeout.  This field and `tag` take effect with the next InitProducerId
     * request. */
    int32_t timeout_ms;
    int tag; /* a hash of the restore point (point_tags.h); 0: none */
    int64_t producer_id;
    int16_t epoch;
    struct krc_request call;
    struct krc_add_partitions_request_topic added;
    struct krc_bytes described;
    union {
        struct krc_init_producer_id_request fence;
        struct krc_add_partitions_to_txn_request add;
        struct krc_end_txn_request end;
        struct krc_describe_transactions_request describe;
    } body;
};

/*
 * The next five functions only start a request, so that the requests of many ids can travel
 * together.  Without an id, all but the fence do nothing.
 */

/* Asks whether we may write with this id.  It changes nothing in the cluster. */
void krc_restore_txn_probe(struct krc_restore_txn *txn, const char *topic, int32_t *partition);

/* Requests the id's transaction timeout, and sets `tag` to the hash of a restore point that the
 * timeout encodes. */
void krc_restore_txn_read_tag(struct krc_restore_txn *txn);

/* Begins a new epoch.  After the response, the id's last transaction has its markers in all logs; if
 * it was still open, it is aborted. */
void krc_restore_txn_fence(struct krc_restore_txn *txn);
void krc_restore_txn_begin(struct krc_restore_txn *txn, const char *topic, int32_t *partitions,
                           int32_t count);
void krc_restore_txn_commit(struct krc_restore_txn *txn);

/*
 * Each request must be awaited or dropped.  KRC_E_FENCED: the epoch is over.  KRC_E_REFUSED after a
 * probe: we may not write with this id.
 */
int krc_restore_txn_await(struct krc_restore_txn *txn, krc_error *error) KRC_MUST_USE;
void krc_restore_txn_drop(struct krc_restore_txn *txn);

/* KRC_E_FENCED if a broker's error code says that the epoch is over; else KRC_OK. */
int krc_restore_txn_check(const struct krc_restore_txn *txn, int16_t code,
                          krc_error *error) KRC_MUST_USE;

#endif
