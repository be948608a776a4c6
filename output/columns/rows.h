/*
 * Records as rows of columns, which docs/archive/query.md lists.
 */
#ifndef KRC_OUTPUT_COLUMNS_ROWS_H
#define KRC_OUTPUT_COLUMNS_ROWS_H

#include "output/columns/shredder.h"
#include "output/columns/slice.h"

/* The schemas that records name, for keys and for values.  Begins all zero. */
struct krc_census {
    struct krc_schema_count {
        struct krc_writer_schema schema;
        int64_t records;
    } *seen[2];
    size_t count[2];
};

int krc_census_add(struct krc_census *census, struct krc_decoder *decoder,
                   const struct krc_topic_partition *place, const struct krc_record *record,
                   krc_error *error) KRC_MUST_USE;
void krc_census_clear(struct krc_census *census);

enum { KRC_ROW_COLUMNS = 15 };

struct krc_rows {
    struct krc_column
        *columns; /* of the whole row; the owner expands, reads and clears the leaves */
    /* private */
    struct krc_column *at[KRC_ROW_COLUMNS];
    struct krc_decoder *decoder;
    struct krc_types types;
    struct krc_shredder shredder;
    struct krc_decoded_field field;
};

/* Without a decoder, keys and values are bytes.  Else their types are those in `memo` (a text with
 * its NUL, or empty), widened by the schemas of the census, and `memo` gets the result.  If it was
 * empty, the most frequent schema says which type of record has columns.
 * krc_rows_close follows also after a failure. */
int krc_rows_open(struct krc_rows *rows, struct krc_decoder *decoder,
                  const struct krc_census *census, struct krc_buffer *memo,
                  krc_error *error) KRC_MUST_USE;
void krc_rows_close(struct krc_rows *rows);

/* The slice is not empty.  After an error, the columns must not be used.  `error` is not NULL. */
int krc_rows_add(struct krc_rows *rows, const struct krc_topic_partition *place,
                 const struct krc_slice *slice, krc_error *error) KRC_MUST_USE;

#endif
