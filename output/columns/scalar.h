/*
 * Puts a decoded value into a leaf, if the leaf's type can hold it exactly.
 */
#ifndef KRC_OUTPUT_COLUMNS_SCALAR_H
#define KRC_OUTPUT_COLUMNS_SCALAR_H

#include "output/columns/column.h"
#include "output/decode/visitor.h"

bool krc_put_scalar(struct krc_column *leaf, int repetition, const struct krc_value *value);

/* The length of the longest beginning of a text that is valid UTF-8. */
size_t krc_utf8_prefix(struct krc_bytes text);

#endif
