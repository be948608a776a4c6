/*
 * A hash table with integer keys.  Its values are either all pointers or all numbers.
 */
#ifndef KRC_BASE_INDEX_H
#define KRC_BASE_INDEX_H

#include "base/error.h"

/* All zero: empty.  For keys from outside, set `salt` to a secret random number before the first
 * insertion: otherwise somebody could choose keys that all collide. */
struct krc_index {
    uint64_t salt;
    struct krc_index_slot *entries;
    size_t count, capacity; /* a power of two, or 0 */
};

/* Returns the key's value, or NULL if the key is not found. */
void *krc_index_find(const struct krc_index *index, uint64_t key);

/* Inserts a key, or replaces its value.  `value` must not be NULL. */
int krc_index_put(struct krc_index *index, uint64_t key, void *value,
                  krc_error *error) KRC_MUST_USE;

/* Find and put for a table of numbers.  The pointer is valid until the next put or remove. */
int64_t *krc_index_number(const struct krc_index *index, uint64_t key);
int krc_index_put_number(struct krc_index *index, uint64_t key, int64_t value,
                         krc_error *error) KRC_MUST_USE;

/* Returns the entries of a table of numbers, in any order.  `*at` is 0 at first.  False: no more. */
bool krc_index_next(const struct krc_index *index, size_t *at, int64_t *key, int64_t *number);

void krc_index_remove(struct krc_index *index, uint64_t key);

void krc_index_free(struct krc_index *index);

#endif
