/*
 * Finds the fields that a JSON Schema declares, but that get no column.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_OMISSIONS_H
#define KRC_OUTPUT_DECODE_JSON_OMISSIONS_H

#include <stdatomic.h>

#include "output/decode/json_parts.h"
#include "output/decode/json_shape.h"

enum { KRC_OMISSIONS_LINE_MAX = 300 };

/* The paths of the omitted fields, such as "lines.note, tags.*".  Each line ends with a newline. */
struct krc_json_omissions {
    atomic_bool is_told;
    char text[];
};

/* Sets the shape's `omissions`, if there are any.  Failures are stored in `r`. */
void krc_find_omissions(struct krc_schema_reading *r, struct krc_subschema root,
                        struct krc_json_shape *shape, struct krc_arena *arena);

#endif
