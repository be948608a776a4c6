/*
 * Growing arrays.  The capacity is always the smallest power of two at or above the count, so it
 * need not be stored.  So an array may only grow through these macros, by one member at a time.
 */
#ifndef KRC_BASE_VEC_H
#define KRC_BASE_VEC_H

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

#endif
