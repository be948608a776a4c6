/*
 * JSON that a record's value is, put into a line as it is.
 */
#ifndef KRC_BASE_JSON_VALUE_H
#define KRC_BASE_JSON_VALUE_H

#include "base/buffer.h"

/* Appends a text without the blanks between its tokens.  1: done; 0: it is not valid JSON (RFC 8259),
 * or nested more than 500 deep, and nothing was appended. */
int krc_json_copy(struct krc_buffer *out, struct krc_bytes text, krc_error *error) KRC_MUST_USE;

#endif
