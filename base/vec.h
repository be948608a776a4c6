/*
 * Grows, sorts and searches arrays.
 *
 * The capacity is always the smallest power of two at or above the count, so it need not be stored.
 * So an array may only grow through these macros, by one member at a time.
 */
#ifndef KRC_BASE_VEC_H
#define KRC_BASE_VEC_H

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"

/* Makes room for one member after the first `count`.  KRC_E_NOMEM: the array is unchanged. */
#define KRC_GROW(array, count, error) krc_vec_grow(&(array), count, sizeof *(array), error)

/* Like KRC_GROW, but also shifts the members from index `at` up by one place. */
#define KRC_MAKE_GAP(array, count, at, error) \
    krc_vec_make_gap(&(array), count, at, sizeof *(array), error)

/* `array` is the address of the pointer to the members. */
int krc_vec_grow(void *array, size_t count, size_t size, krc_error *error) KRC_MUST_USE;
int krc_vec_make_gap(void *array, size_t count, size_t at, size_t size,
                     krc_error *error) KRC_MUST_USE;

typedef int krc_order_fn(const void *left, const void *right);

/* These are qsort and bsearch for an array that may be NULL while it is empty. */
static inline void krc_sort(void *members, size_t count, size_t size, krc_order_fn *order)
{
    if (count > 1)
        qsort(members, count, size, order);
}

static inline void *krc_find_sorted(const void *key, void *members, size_t count, size_t size,
                                    krc_order_fn *order)
{
    return count > 0 ? bsearch(key, members, count, size, order) : NULL;
}

/* Counts the first members of a sorted array, for which `order(member, key)` is negative. */
static inline size_t krc_count_before(const void *key, const void *members, size_t count,
                                      size_t size, krc_order_fn *order)
{
    size_t low = 0;
    for (size_t high = count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (order((const char *)members + middle * size, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static inline int krc_order_int64(const void *left, const void *right)
{
    const int64_t *a = left, *b = right;
    return (*a > *b) - (*a < *b);
}

/* These count the members whose int64_t at the byte `field` is below `key`, or at most `key`.  The array
 * must be sorted by that field. */
static inline size_t krc_count_below(int64_t key, const void *members, size_t count, size_t size,
                                     size_t field)
{
    size_t low = 0;
    for (size_t high = count; low < high;) {
        size_t middle = low + (high - low) / 2;
        int64_t value;
        memcpy(&value, (const char *)members + middle * size + field, sizeof value);
        if (value < key)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static inline size_t krc_count_up_to(int64_t key, const void *members, size_t count, size_t size,
                                     size_t field)
{
    return key == INT64_MAX ? count : krc_count_below(key + 1, members, count, size, field);
}

#endif
