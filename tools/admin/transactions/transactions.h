/*
 * Transactions in a cluster or a log directory, through a consumer's handle.  These functions leave
 * `topic`, `partition` and `id` of a struct krc_transaction to their caller.
 */
#ifndef KRC_ADMIN_TRANSACTIONS_TRANSACTIONS_H
#define KRC_ADMIN_TRANSACTIONS_TRANSACTIONS_H

#include <krc-admin.h>

#include "base/error.h"

/*
 * Calls `each` for each transaction of a partition in log directories that reaches beyond its log
 * start offset: ended ones in the order of their markers, then open ones in the order of their
 * start. If `each` returns nonzero, that ends the call and is returned. Errors as in
 * krc_log_offsets.
 */
typedef int krc_transaction_fn(void *arg, const struct krc_transaction *transaction);
int krc_list_transactions(const krc *krc, const char *topic, int32_t partition,
                          krc_transaction_fn *each, void *arg,
                          struct krc_transaction_summary *summary, krc_error *error) KRC_MUST_USE;

/* The transactional ids of producer ids. */
typedef struct krc_transactional_ids krc_transactional_ids;

krc_transactional_ids *krc_transactional_ids_new(void); /* NULL: out of memory */
void krc_transactional_ids_free(krc_transactional_ids *ids);

/* Returns the transactional id of a producer id, or NULL if it is not known. */
const struct krc_transactional_id *krc_transactional_id(const krc_transactional_ids *ids,
                                                        int64_t producer_id);

/* Adds the ids in the transaction log of log directories, __transaction_state. Errors as in
 * krc_group_log_read. */
int krc_transactional_ids_read(const krc *krc, krc_transactional_ids *ids,
                               krc_error *error) KRC_MUST_USE;

/*
 * Adds the ids of a cluster's coordinators, with their states, without those that we have no
 * permission to DESCRIBE. Load the cluster's topics first, so that its brokers are known.
 * KRC_E_UNSUPPORTED: a broker is older than Kafka 3.0. Other errors as in krc_load_topics.
 */
int krc_transactional_ids_request(krc *krc, krc_transactional_ids *ids,
                                  krc_error *error) KRC_MUST_USE;

/* The open transactions of a cluster's partition. */
struct krc_open_transactions {
    const char *topic;
    int32_t partition;

    /* krc_list_open_transactions fills the remaining fields. */
    /* The open transactions, in the order in which they began.  krc_open_transactions_free frees
     * the list. */
    struct krc_transaction *list;
    size_t count;
    struct krc_transaction_summary summary;
    krc_error error; /* why the transactions are unknown; code KRC_OK: they are known */
    bool is_denied;  /* `error` is due to a missing permission to read the topic */
};

/*
 * Gets the open transactions from the partitions' leaders, and their transactional ids from the
 * coordinators, into `ids`, which must be empty.  `krc` has read_uncommitted and no assignments,
 * and the topics were loaded.
 *
 * A transaction is hanging if it stays open although no coordinator knows its producer, or has
 * anything to end in that partition.  A transaction whose transactional id we have no permission to
 * DESCRIBE looks the same, so without a known id it must also be stuck.  While a coordinator is offline, a transaction without a known id counts
 * as open.
 *
 * KRC_E_UNSUPPORTED, and other errors that concern all partitions: as in
 * krc_transactional_ids_request.  KRC_E_REFUSED: no permission for a transactional id.
 */
int krc_list_open_transactions(krc *krc, struct krc_open_transactions *partitions, size_t count,
                               krc_transactional_ids *ids, krc_error *error) KRC_MUST_USE;
void krc_open_transactions_free(struct krc_open_transactions *partitions, size_t count);

/*
 * Looks for a partition of the transaction log that has no leader, so that its transactional ids
 * are not listed.  Returns 1 and sets `*partition`, or 0 if no such partition is known.
 */
int krc_find_offline_coordinator(krc *krc, int32_t *partition, krc_error *error) KRC_MUST_USE;
#define KRC_COORDINATOR_OFFLINE "a coordinator is offline: __transaction_state-%d has no leader"

/*
 * Checks that a cluster's coordinators list all transactional ids for us, so that a producer
 * without a listed id really has no id.  An error says why that is not certain.
 */
int krc_check_no_hidden_ids(krc *krc, krc_error *error) KRC_MUST_USE;

/*
 * Ends an open transaction in its partition with an abort marker, whatever its coordinator plans.
 * KRC_E_REFUSED: no permission to ALTER the cluster, or the producer has begun another epoch.
 * KRC_E_UNSUPPORTED, KRC_E_NOT_FOUND.  KRC_E_TIMEOUT, KRC_E_IO: no response; it is not known
 * whether it was aborted.
 */
int krc_abort_transaction(krc *krc, const char *topic, int32_t partition,
                          const struct krc_transaction *transaction, krc_error *error) KRC_MUST_USE;

/* Orders transactions by their first offsets, for qsort. */
int krc_transaction_by_offset(const void *left, const void *right);

#endif
