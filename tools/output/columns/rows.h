/*
 * Records as rows of columns, which docs/reference/tables.md lists.
 */
#ifndef KRC_OUTPUT_COLUMNS_ROWS_H
#define KRC_OUTPUT_COLUMNS_ROWS_H

#include "output/columns/shredder.h"
#include "output/columns/slice.h"
#include "output/schema/layout.h"

enum { KRC_ROW_COLUMNS = 16 };

/* Starts zeroed, except for the members before `columns`. */
struct krc_rows {
    struct krc_layout layout;
    bool is_dense; /* nulls take memory in the owner's format */
    /* The owner fails for a row with a hole, so `hole` describes the first one instead of a warning. */
    bool is_strict;
    /* The root column, which stands for the whole row.  The caller reads and clears its members. */
    struct krc_column *columns;
    krc_error hole; /* with `is_strict`; the owner clears its code */
    /* private */
    struct krc_column *at[KRC_ROW_COLUMNS];
    struct krc_column_routes routes[2];
    struct krc_shredder shredder;
    struct krc_decoded_field field;
};

/* Finishes the layout, and makes its columns.  krc_rows_close may follow at any time. */
int krc_rows_open(struct krc_rows *rows, krc_error *error) KRC_MUST_USE;
void krc_rows_close(struct krc_rows *rows);

/*
 * Adds the records of a slice, which must not be empty.  After an error, the columns must not be
 * used.  `error` is not NULL.
 */
int krc_rows_add(struct krc_rows *rows, const struct krc_topic_partition *place,
                 const struct krc_slice *slice, krc_error *error) KRC_MUST_USE;

#endif
