/*
 * Rows that have only the columns of a list.
 *
 * Records are first added to the usual nested rows, so a field has the same type and the same value as
 * without the list.  Its column is then copied to the top level.  A field that has no column there, such
 * as a member of JSON without a schema, is searched for.
 */
#ifndef KRC_OUTPUT_COLUMNS_FLAT_ROWS_H
#define KRC_OUTPUT_COLUMNS_FLAT_ROWS_H

#include "output/fields/column_list.h"
#include "output/columns/rows.h"

/* Starts zeroed, except for `list` and `nested`.  The nested rows are open, and their layout has the list's
 * paths. */
struct krc_flat_rows {
    struct krc_column_list *list;
    struct krc_rows *nested;
    /* The root column.  The caller reads and clears its members, after krc_flat_rows_gather. */
    struct krc_column *columns;
    /* private */
    struct krc_flat_source *sources; /* for each member of the row */
    size_t count;
    bool searches;
    struct krc_types types;
    struct krc_buffer base64;
};

int krc_flat_rows_open(struct krc_flat_rows *rows, const char *topic,
                       krc_error *error) KRC_MUST_USE;
void krc_flat_rows_close(struct krc_flat_rows *rows);

/* As krc_rows_add. */
int krc_flat_rows_add(struct krc_flat_rows *rows, const struct krc_topic_partition *place,
                      const struct krc_slice *slice, krc_error *error) KRC_MUST_USE;

/* Completes the columns with the rows that were added since the last call. */
int krc_flat_rows_gather(struct krc_flat_rows *rows, krc_error *error) KRC_MUST_USE;

#endif
