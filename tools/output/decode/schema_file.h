/* Recognises files that users pass as a schema file, but that are not the schema itself. */
#ifndef KRC_OUTPUT_DECODE_SCHEMA_FILE_H
#define KRC_OUTPUT_DECODE_SCHEMA_FILE_H

#include "output/decode/catalog.h"

/*
 * Extracts the schema from a file that has failed as a schema with KRC_E_INVALID, which `error`
 * explains.  Returns 1 if the file is a registry's response or a JSON string, and `schema` has the
 * text in it, with a NUL.  Else the result is an error, which says what the file is instead, if
 * that can be told.
 */
int krc_schema_file_unwrap(const char *path, enum krc_schema_format format,
                           struct krc_buffer *schema, krc_error *error) KRC_MUST_USE;

#endif
