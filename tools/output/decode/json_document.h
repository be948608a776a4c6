/*
 * Passes the values of a JSON document without a schema to a visitor of KRC_DIALECT_PYTHON.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_DOCUMENT_H
#define KRC_OUTPUT_DECODE_JSON_DOCUMENT_H

#include "output/decode/decoding.h"

/*
 * Reads the rest of the data.  Besides RFC 8259, it takes a byte order mark, and NaN and Infinity inside
 * objects and arrays.  A token that no other type can hold is a KRC_VALUE_JSON, even in place of a FIELD:
 * a very long number, or a string with half of a surrogate pair.
 */
void krc_visit_document(struct krc_decoding *d);

#endif
