/*
 * The levels of Dremel and Parquet.  A column has an *entry* for each of its slots, and for each null or
 * empty list above it.  The definition level counts the optional values and the lists on its path that
 * are present.  The repetition level is the depth of the list that it continues; 0 begins a row.
 */
#ifndef KRC_OUTPUT_COLUMNS_LEVELS_H
#define KRC_OUTPUT_COLUMNS_LEVELS_H

#include "output/columns/column.h"

enum krc_level_kind { KRC_REPETITION, KRC_DEFINITION };

struct krc_level_run {
    uint32_t count;
    uint8_t levels[2];
};

/* A column's levels, as runs of equal entries.  The functions below fill this struct, and return
 * false if memory has run out.  Free `runs` in any case. */
struct krc_levels {
    struct krc_level_run *runs;
    size_t count;
};

/*
 * Computes a column's levels.  `outer` has the levels of the record around the column, or of the
 * items; NULL: the column is directly in the row.
 */
bool krc_levels_of(const struct krc_column *column, const struct krc_levels *outer,
                   struct krc_levels *levels);

/* Computes the levels of the items of a list or map, whose own levels are `own`. */
bool krc_levels_of_items(const struct krc_column *list, const struct krc_levels *own,
                         struct krc_levels *levels);

/* Counts the entries with at least this definition level. */
size_t krc_count_entries(const struct krc_levels *levels, int definition);

#endif
