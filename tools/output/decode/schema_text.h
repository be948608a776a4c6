/* The text of a schema file in JSON. */
#ifndef KRC_OUTPUT_DECODE_SCHEMA_TEXT_H
#define KRC_OUTPUT_DECODE_SCHEMA_TEXT_H

#include "base/buffer.h"

/* Like krc_read_text.  KRC_E_INVALID: a name or a string is not UTF-8, and so would match no
 * record.  Descriptions count as comments. */
int krc_read_schema_text(const char *path, struct krc_buffer *text, krc_error *error) KRC_MUST_USE;

#endif
