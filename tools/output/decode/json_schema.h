/*
 * Reads the types in a JSON Schema, of any draft.  Constraints and formats are ignored, but for those
 * that take an integer beyond 64 bits.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_SCHEMA_H
#define KRC_OUTPUT_DECODE_JSON_SCHEMA_H

#include "output/decode/json_references.h"
#include "output/decode/json_shape.h"

/* Builds the shape of the newest document.  KRC_E_NOMEM: also if the arena is over its limit. */
int krc_json_schema_shape(struct krc_json_documents *all, struct krc_arena *arena,
                          const struct krc_json_shape **shape, krc_error *error) KRC_MUST_USE;

struct krc_json_schema_file {
    const struct krc_json_shape *shape;
    /* The shape without choices and conditions, which outputs of release 0.2.0 use. */
    const struct krc_json_shape *sure;
};

/*
 * Like krc_json_schema_shape, for the text of a file, whose references are paths from its
 * directory.  KRC_E_CORRUPT: it gives no columns.
 */
int krc_json_schema_read(const char *path, const char *text, struct krc_arena *arena,
                         struct krc_json_schema_file *file, krc_error *error) KRC_MUST_USE;

uint32_t krc_json_shape_checksum(uint32_t before, const struct krc_json_shape *shape);

#endif
