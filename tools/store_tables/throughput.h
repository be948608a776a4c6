/* The samples of a replay's throughput. */
#ifndef KRC_STORE_TABLES_THROUGHPUT_H
#define KRC_STORE_TABLES_THROUGHPUT_H

#include "store/store.h"

/*
 * Records how many records a replay has written between two times.  The store merges samples, and
 * keeps at most 512.
 */
int krc_store_add_sample(struct krc_store *store, int64_t from_ms, int64_t to_ms, int64_t records,
                         krc_error *error) KRC_MUST_USE;

#endif
