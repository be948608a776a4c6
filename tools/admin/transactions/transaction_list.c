/*
 * The rows of a list of transactions.
 */
#include "admin/transactions/transaction_list.h"

#include <stdlib.h>

size_t krc_transaction_count(const krc_transaction_list *list)
{
    return list == NULL ? 0 : list->count;
}

const struct krc_transaction *krc_transaction_at(const krc_transaction_list *list, size_t i)
{
    return i < krc_transaction_count(list) ? &list->rows[i] : NULL;
}

const struct krc_transaction_summary *krc_transaction_summary_at(const krc_transaction_list *list,
                                                                 size_t i)
{
    return list != NULL && i < krc_committed_count(list->partitions) ? &list->summaries[i] : NULL;
}

const krc_error *krc_transaction_id_error_at(const krc_transaction_list *list, size_t i)
{
    return list != NULL && i < list->id_error_count ? &list->id_errors[i] : NULL;
}

void krc_transaction_list_free(krc_transaction_list *list)
{
    if (list == NULL)
        return;
    krc_committed_list_free(list->partitions);
    krc_transactional_ids_free(list->ids);
    free(list->summaries);
    free(list->rows);
    free(list);
}
