/*
 * Columns in Parquet's terms.
 */
#ifndef KRC_OUTPUT_PARQUET_SCHEMA_H
#define KRC_OUTPUT_PARQUET_SCHEMA_H

#include "output/columns/column.h"
#include "output/parquet/thrift.h"

enum krc_pq_type {
    KRC_PQ_BOOLEAN = 0,
    KRC_PQ_INT32 = 1,
    KRC_PQ_INT64 = 2,
    KRC_PQ_FLOAT = 4,
    KRC_PQ_DOUBLE = 5,
    KRC_PQ_BYTE_ARRAY = 6,
    KRC_PQ_FIXED_LEN_BYTE_ARRAY = 7,
};

enum krc_pq_type krc_pq_type_of(const struct krc_column *leaf);

/* Returns the size in bytes of a page's minimum or maximum, or 0 unless the column has signed
 * integers. */
size_t krc_pq_bound_size(const struct krc_column *leaf);

/* These write Thrift fields: list<SchemaElement>, and the list of names that leads to a leaf. */
void krc_pq_put_schema(struct krc_thrift *t, int id, const struct krc_column *row);
void krc_pq_put_path(struct krc_thrift *t, int id, const struct krc_column *leaf);

#endif
