/*
 * The columns of krc read --csv --columns: a field of the record in each.
 */
#ifndef KRC_OUTPUT_CSV_COLUMNS_H
#define KRC_OUTPUT_CSV_COLUMNS_H

#include "output/decode/sightings.h"

struct krc_csv_columns {
    int count;
    uint8_t paths[KRC_PATHS_MAX];
    struct krc_sightings sightings;
};

/* Parses the list into `paths`, and appends the header to `out`. */
int krc_csv_columns_begin(struct krc_csv_columns *columns, struct krc_paths *paths,
                          const char *list, struct krc_buffer *out, krc_error *error) KRC_MUST_USE;

/* Appends the row of the finder's record, whose fields are found.  Returns the
 * krc_csv_changes of the cells, combined. */
int krc_csv_columns_add_row(struct krc_csv_columns *columns, struct krc_field_finder *finder,
                            struct krc_buffer *out, krc_error *error) KRC_MUST_USE;

#endif
