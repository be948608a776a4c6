/*
 * Encodes and compresses pages.  Data pages are of version 1, which all readers know.
 */
#ifndef KRC_OUTPUT_PARQUET_PAGE_H
#define KRC_OUTPUT_PARQUET_PAGE_H

#include "output/parquet/bounds.h"
#include "output/parquet/compression.h"
#include "output/parquet/dictionary.h"
#include "output/parquet/encodings.h"
#include "output/parquet/thrift.h"

/* What the footer says of a page. */
struct krc_pq_page {
    enum krc_pq_encoding encoding;
    int64_t entries, values;
    /* The smallest and the largest value, valid if the page has values and krc_pq_bound_size is not
     * 0. */
    int64_t min, max;
    /* The page's size before and after compression, both including the page header. */
    int64_t plain_bytes, stored_bytes;
    /* The index of the page's first row within its row group.  The caller sets it. */
    int64_t first_row;
};

/* A leaf, and what its pages share.  Starts zeroed, except for `leaf`. */
struct krc_pq_column {
    struct krc_column *leaf;
    struct krc_pq_dictionary dictionary;
    enum krc_pq_table table;
    /* The minimum and maximum of the current chunk, which are complete once its dictionary page is
     * written. */
    struct krc_pq_bounds bounds;
};

/*
 * Starts zeroed, except for compressor.how.  The last page is `header.bytes` and then `body`, which
 * may lie in its leaf.
 */
struct krc_pq_pager {
    struct krc_pq_compressor compressor;
    struct krc_thrift header;
    struct krc_bytes body;
    struct krc_buffer indexes, plain;
};

/* Encodes all entries of the leaf as a data page.  `is_last`: it is the chunk's last page. */
int krc_pq_data_page(struct krc_pq_pager *p, struct krc_pq_column *c,
                     const struct krc_levels *levels, bool is_last, struct krc_pq_page *page,
                     krc_error *error) KRC_MUST_USE;
int krc_pq_dictionary_page(struct krc_pq_pager *p, struct krc_pq_column *c,
                           struct krc_pq_page *page, krc_error *error) KRC_MUST_USE;

/* Frees the buffers that have more than `kept` bytes. */
void krc_pq_pager_trim(struct krc_pq_pager *p, size_t kept);

#endif
