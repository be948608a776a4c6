/*
 * Writes columns as one Parquet file, after the specification in apache/parquet-format.  It knows
 * nothing of Kafka.  Where pages and row groups end depends on the rows alone.
 */
#ifndef KRC_OUTPUT_PARQUET_WRITER_H
#define KRC_OUTPUT_PARQUET_WRITER_H

#include "output/parquet/footer.h"
#include "archive/spool.h"
#include "output/targets/stream.h"

struct krc_pq_writer;

/* Creates a writer.  `out` must already have an open file (krc_stream_begin).  Free the writer
 * even after a failure. */
int krc_pq_writer_new(struct krc_pq_writer **writer, struct krc_column *row,
                      const struct krc_compression *how, struct krc_scratch *scratch,
                      struct krc_stream *out, krc_error *error) KRC_MUST_USE;
void krc_pq_writer_free(struct krc_pq_writer *writer);

/* Accounts for rows of about `bytes` bytes that were put into the columns.  Pages end only here. */
int krc_pq_add_rows(struct krc_pq_writer *writer, size_t rows, size_t bytes,
                    krc_error *error) KRC_MUST_USE;

int krc_pq_end_file(struct krc_pq_writer *writer, const struct krc_pq_property *properties,
                    size_t count, krc_error *error) KRC_MUST_USE;

#endif
