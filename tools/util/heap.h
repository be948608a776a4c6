/*
 * A binary heap of pointers, whose first member is the least.
 */
#ifndef KRC_UTIL_HEAP_H
#define KRC_UTIL_HEAP_H

#include "base/vec.h"

/* Set `order`, which gets two members, and zero the rest.  Its owner frees `members`. */
struct krc_heap {
    krc_order_fn *order;
    void **members;
    size_t count;
};

/* Returns the least member, or NULL if the heap is empty. */
static inline void *krc_heap_first(const struct krc_heap *heap)
{
    return heap->count > 0 ? heap->members[0] : NULL;
}

/* Adds a member, which comes before those that are equal to it. */
int krc_heap_add(struct krc_heap *heap, void *member, krc_error *error) KRC_MUST_USE;

/* Restores the order after the first member has changed.  It stays first among equal members. */
void krc_heap_reorder(struct krc_heap *heap);

/* Removes the first member, and returns it.  The heap must not be empty. */
void *krc_heap_take(struct krc_heap *heap);

#endif
