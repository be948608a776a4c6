/*
 * The last record of each key on both sides of a comparison, in bounded memory.
 *
 * The table covers a range of the keys' hashes.  When it is full, it narrows that range and drops
 * the keys beyond it.  The caller reads the logs once for each range.
 */
#ifndef KRC_MIGRATE_COMPARE_KEY_TABLE_H
#define KRC_MIGRATE_COMPARE_KEY_TABLE_H

#include "migrate/compare/digest.h"

enum { KRC_KEY_FLAG_BITS = 8 };

struct krc_compared_key {
    uint64_t key;
    int64_t offsets[KRC_SIDES]; /* of each side's last record with the key; -1: none */
    uint64_t record : 64 - KRC_KEY_FLAG_BITS; /* the identity of the source's last record */
    bool is_replaced : 1;                     /* a later entry has the key */
    bool is_keyless : 1;                      /* `key` is the identity of a record without a key */
    bool has_value : 1, copy_has_value : 1;   /* the last record is not a tombstone */
    bool is_copied : 1;                       /* the copy has `record` */
    bool ends_alike : 1;                      /* the copy has no later record with the key */
    bool is_copy_young : 1; /* the source's settings would keep the copy's last record */
};

struct krc_key_table {
    struct krc_compared_key *entries; /* in the order in which they were put */
    uint32_t *buckets;                /* twice `capacity`; an entry's index + 1, or 0 */
    size_t count, capacity, capacity_max;
    uint64_t first, last; /* the range */
};

/* `capacity_max` is a power of two, at least 16.  An entry and its buckets take 40 bytes. */
struct krc_key_table krc_key_table_of(size_t capacity_max);
void krc_key_table_free(struct krc_key_table *table);

/* Returns the key's entry, or NULL.  It is valid until the next entry is put. */
struct krc_compared_key *krc_key_table_find(const struct krc_key_table *table, uint64_t key);

/* Appends an entry, which replaces that of its key.  Does nothing for a key outside the range. */
int krc_key_table_put(struct krc_key_table *table, const struct krc_compared_key *entry,
                      krc_error *error) KRC_MUST_USE;

/* Removes the replaced entries, so that `entries` has each key once. */
void krc_key_table_pack(struct krc_key_table *table);

/* Empties the table for the next range.  Returns false if no range is left. */
bool krc_key_table_next_range(struct krc_key_table *table);

#endif
