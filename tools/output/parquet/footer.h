/* Writes what follows the row groups of a file: column indexes, offset indexes and FileMetaData. */
#ifndef KRC_OUTPUT_PARQUET_FOOTER_H
#define KRC_OUTPUT_PARQUET_FOOTER_H

#include "output/parquet/page.h"

/* A column chunk: the part of one leaf column that is in one row group. */
struct krc_pq_chunk {
    const struct krc_column *leaf;
    int64_t rows, position;
    /* The chunk's dictionary page, which is zeroed if the chunk has no dictionary. */
    struct krc_pq_page dictionary;
    struct krc_pq_page *pages;
    size_t page_count;
    struct krc_pq_bounds bounds;
    struct krc_pq_range {
        int64_t position, len;
    } column_index, offset_index; /* set while the footer is written */
};

struct krc_pq_property {
    const char *name, *value;
};

struct krc_pq_footer {
    const struct krc_column *row;
    int codec; /* enum krc_codec */
    size_t leaves;
    struct krc_pq_chunk *chunks; /* `leaves` chunks for each row group */
    size_t chunk_count;
    /* The position in the file of the next byte to write. */
    int64_t position;
};

/* Writes the footer into `t`, which must be empty.  Returns the length of FileMetaData. */
size_t krc_pq_put_footer(struct krc_thrift *t, struct krc_pq_footer *footer,
                         const struct krc_pq_property *properties, size_t count);

#endif
