/*
 * Stores how many delivered records a replay's filter has left out.  The count belongs to the
 * partition's stored offset.  Only outputs with a filter have the table.
 */
#ifndef KRC_STORE_TABLES_FILTERED_H
#define KRC_STORE_TABLES_FILTERED_H

#include "store/store.h"

int krc_store_create_filtered(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* Loads the number of filtered records, which is 0 if the partition has no committed offset. */
int krc_store_load_filtered(struct krc_store *store, const char *group, const char *topic,
                            int32_t partition, int64_t *records, krc_error *error) KRC_MUST_USE;

/*
 * Stores the number of filtered records, in the transaction that has written the offset.  The count
 * at the `previous` offset is kept, because a pending commit may be undone.
 */
int krc_store_put_filtered(struct krc_store *store, const char *group, const char *topic,
                           int32_t partition, int64_t records, int64_t previous,
                           krc_error *error) KRC_MUST_USE;

#endif
