/*
 * What krc_admin_list_transactions returns.
 */
#ifndef KRC_ADMIN_TRANSACTIONS_TRANSACTION_LIST_H
#define KRC_ADMIN_TRANSACTIONS_TRANSACTION_LIST_H

#include "admin/transactions/transactional_ids.h"

struct krc_transaction_list {
    krc_committed_list *partitions;            /* owns the names of topics */
    struct krc_transaction_summary *summaries; /* one for each entry of `partitions` */
    krc_transactional_ids *ids;
    struct krc_transaction *rows;
    size_t count;
    /* The errors from looking up transactional ids, in __transaction_state and in the cluster. */
    krc_error id_errors[2];
    size_t id_error_count;
};

#endif
