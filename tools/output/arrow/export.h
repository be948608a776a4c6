/*
 * Exports columns as Arrow's structs.  Each child owns its memory, because a reader may move it
 * elsewhere.  Both functions return false if memory has run out; `out` is then released.
 */
#ifndef KRC_OUTPUT_ARROW_EXPORT_H
#define KRC_OUTPUT_ARROW_EXPORT_H

#include "output/arrow/abi.h"
#include "output/columns/column.h"

bool krc_export_schema(const struct krc_column *row, struct ArrowSchema *out);
bool krc_export_array(const struct krc_column *row, struct ArrowArray *out);

#endif
