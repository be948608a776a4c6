/*
 * The least and the greatest value of a column chunk, by which engines skip row groups.  These are for
 * booleans, reals, decimals and strings of portable columns; signed integers have them for each page.
 */
#ifndef KRC_OUTPUT_PARQUET_BOUNDS_H
#define KRC_OUTPUT_PARQUET_BOUNDS_H

#include "output/columns/column.h"
#include "output/parquet/thrift.h"

enum { KRC_PQ_BOUND_MAX = 64 }; /* longer strings are truncated */

/* The minimum and maximum of a column chunk.  Zero the struct before use. */
struct krc_pq_bounds {
    enum { KRC_PQ_NO_VALUES, KRC_PQ_BOUNDED, KRC_PQ_UNORDERED /* there is a NaN */ } state;
    struct krc_pq_bound {
        /* The value or the length of `bytes`, encoded as in krc_column.numbers. */
        int64_t number;
        uint8_t bytes[KRC_PQ_BOUND_MAX + 1];
    } min, max;
};

void krc_pq_bounds_add(struct krc_pq_bounds *bounds, const struct krc_column *leaf);
void krc_pq_bounds_add_bytes(struct krc_pq_bounds *bounds, const struct krc_column *leaf,
                             struct krc_bytes value);

/* Writes the fields of Statistics from max_value on, if there are bounds. */
void krc_pq_put_bounds(struct krc_thrift *t, const struct krc_pq_bounds *bounds,
                       const struct krc_column *leaf);

#endif
