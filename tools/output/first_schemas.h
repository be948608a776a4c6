/*
 * Tracks the first schema id of a partition that is decoded with avro:FILE.
 *
 * krc assumes that the file has the schema of that id, and Parquet keeps the bytes of all records
 * with another id.  The id is stored with each commit, so that a restart changes no byte.  After the
 * schema in the file has changed, the first id other than the former one takes its place.
 */
#ifndef KRC_OUTPUT_FIRST_SCHEMAS_H
#define KRC_OUTPUT_FIRST_SCHEMAS_H

#include "output/output.h"

/* Returns whether the output decodes keys or values as avro:FILE. */
bool krc_output_has_avro_file(const struct krc_output *out);

/* Fills the sink's `first_schemas` from the store. */
int krc_first_schemas_load(struct krc_sink *sink, const struct krc_output *out,
                           krc_error *error) KRC_MUST_USE;

/* Call it before the item's records are written. */
void krc_first_schemas_take(struct krc_sink *sink, const struct krc_item *item);

#endif
