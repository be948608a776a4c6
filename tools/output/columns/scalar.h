/*
 * Puts a decoded value into a leaf, if the leaf's type can hold it.
 */
#ifndef KRC_OUTPUT_COLUMNS_SCALAR_H
#define KRC_OUTPUT_COLUMNS_SCALAR_H

#include "base/bytes.h"
#include "base/calendar.h"
#include "output/columns/column.h"
#include "output/decode/visitor.h"

/* Whether a value fits a column.  Values are truncated only with columns.portable, and only by less
 * than a microsecond. */
enum krc_fit { KRC_UNFIT, KRC_FITS, KRC_FITS_TRUNCATED };
enum krc_fit krc_put_scalar(struct krc_column *leaf, size_t slot, const struct krc_value *value);

bool krc_is_within_day(const struct krc_value *time);

/*
 * Whether query engines can read this time.  They fail a whole query for one time that they cannot
 * represent: some outside the years 1 to 9999, and most beyond 260,000 years.
 */
static inline bool krc_is_readable_time(const struct krc_column *leaf, int64_t ms)
{
    const int64_t day = 86400000, far = INT64_C(8200000000000000);
    return leaf->is_portable ? ms >= KRC_FIRST_DAY * day && ms < (KRC_LAST_DAY + 1) * day
                             : ms > -far && ms < far;
}

/*
 * Stores a copy of a decimal with a larger scale than the column's, or a timestamp of another type
 * that has `scale`.  The slot stays null unless it holds the value exactly.
 */
void krc_put_copy(struct krc_column *leaf, size_t slot, struct krc_value value, int scale);

#endif
