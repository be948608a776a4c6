/*
 * A hash table with integer keys.  Its values are either all pointers or all numbers.
 */
#ifndef KRC_BASE_INDEX_H
#define KRC_BASE_INDEX_H

#include "base/error.h"

/* A zeroed struct is an empty table.  For keys from outside, set `salt` to a secret random number
 * before the first insertion: otherwise somebody could choose keys that all collide. */
struct krc_index {
    uint64_t salt;
    struct krc_index_slot *entries;
    size_t count, capacity; /* `capacity` is a power of two, or 0 */
};

/* Returns the key's value, or NULL if the key is not found. */
void *krc_index_find(const struct krc_index *index, uint64_t key);

/* Inserts a key, or replaces its value.  `value` must not be NULL. */
int krc_index_put(struct krc_index *index, uint64_t key, void *value,
                  krc_error *error) KRC_MUST_USE;

/* These functions look up and insert a key in a table whose values are numbers.  The returned
 * pointer is valid until the next insertion or removal. */
int64_t *krc_index_number(const struct krc_index *index, uint64_t key);
int krc_index_put_number(struct krc_index *index, uint64_t key, int64_t value,
                         krc_error *error) KRC_MUST_USE;

/* Gets the next entry of a table whose values are numbers, in no particular order.  Set `*at` to 0
 * before the first call.  Returns false after the last entry. */
bool krc_index_next(const struct krc_index *index, size_t *at, int64_t *key, int64_t *number);

void krc_index_remove(struct krc_index *index, uint64_t key);

void krc_index_free(struct krc_index *index);

#endif
