/*
 * A few records of one partition, in their order.  Columns are filled much faster from a slice than
 * record by record.  Where slices end has no effect on what is written.
 */
#ifndef KRC_OUTPUT_COLUMNS_SLICE_H
#define KRC_OUTPUT_COLUMNS_SLICE_H

#include "base/error.h"

enum { KRC_SLICE_RECORDS = 64 }; /* enough to be fast, and few enough for the stack */

struct krc_slice {
    const struct krc_record *begin, *end;
    enum krc_timestamp_type timestamp_type;
};

static inline size_t krc_slice_count(const struct krc_slice *slice)
{
    return (size_t)(slice->end - slice->begin);
}

#endif
