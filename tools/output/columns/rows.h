/*
 * Records as rows of columns, which docs/reference/tables.md lists.
 */
#ifndef KRC_OUTPUT_COLUMNS_ROWS_H
#define KRC_OUTPUT_COLUMNS_ROWS_H

#include "output/columns/shredder.h"
#include "output/columns/slice.h"
#include "output/fields/partitioning.h"
#include "output/schema/layout.h"

/* The columns of a row.  A column of keys is followed by that of values, as in enum krc_record_field. */
enum {
    KRC_AT_TOPIC,
    KRC_AT_PARTITION,
    KRC_AT_OFFSET,
    KRC_AT_TIMESTAMP,
    KRC_AT_TIMESTAMP_TYPE,
    KRC_AT_LEADER_EPOCH,
    KRC_AT_FIELDS,
    KRC_AT_HEADERS = KRC_AT_FIELDS + 2,
    KRC_AT_BYTES,
    KRC_AT_ERRORS = KRC_AT_BYTES + 2,
    KRC_AT_SCHEMA_IDS = KRC_AT_ERRORS + 2,
    KRC_AT_TIMESTAMP_RAW = KRC_AT_SCHEMA_IDS + 2,
    KRC_ROW_COLUMNS
};

/* Starts zeroed, except for the members before `columns`. */
struct krc_rows {
    struct krc_layout layout;
    bool is_dense; /* nulls take memory in the owner's format */
    /* The owner fails for a row with a hole, so `hole` describes the first one instead of a warning. */
    bool is_strict;
    /* A column with the name of one of these directories gets the prefix "record_".  It may be NULL. */
    const struct krc_partitioning *directories;
    /* The root column, which stands for the whole row.  The caller reads and clears its members. */
    struct krc_column *columns;
    krc_error hole; /* with `is_strict`; the owner clears its code */
    /* For an owner that uses only some columns.  It sets the first two after opening the rows. */
    bool is_left_out[KRC_PATH_HEADERS + 1]; /* the columns of that part stay empty */
    bool loses_bytes[2];                    /* key_bytes or value_bytes is not written */
    uint64_t undecodable[2];                /* has a bit for each such record of the last slice */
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

/* Returns the column at one of the places above, which the rows must have. */
static inline const struct krc_column *krc_rows_column(const struct krc_rows *rows, int at)
{
    return rows->at[at];
}

#endif
