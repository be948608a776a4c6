/*
 * Reads the types in a JSON Schema, of any draft.  Constraints and formats are ignored, but for those
 * that take an integer beyond 64 bits.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_SCHEMA_H
#define KRC_OUTPUT_DECODE_JSON_SCHEMA_H

#include "output/decode/json_references.h"
#include "output/decode/json_shape.h"

/* Derives the value types (the shape) from the document that was added last.  KRC_E_NOMEM: also if
 * the arena is over its limit. */
int krc_json_schema_shape(struct krc_json_documents *all, struct krc_arena *arena,
                          const struct krc_json_shape **shape, krc_error *error) KRC_MUST_USE;

/* How much of a schema becomes columns.  Each level includes the levels before it. */
enum krc_json_detail {
    KRC_JSON_SURE_PARTS, /* the properties that always apply */
    KRC_JSON_CHOICES,    /* also the properties in choices and conditions */
    KRC_JSON_ADDITIONAL, /* also a map for typed "additionalProperties" beside named properties */
    KRC_JSON_DETAILS
};

/* A file's shape at each level of detail.  An output keeps the level that it began with. */
struct krc_json_schema_file {
    const struct krc_json_shape *shapes[KRC_JSON_DETAILS];
};

/*
 * Like krc_json_schema_shape, for the text of a file, whose references are paths from its
 * directory.  KRC_E_CORRUPT: it gives no columns.
 */
int krc_json_schema_read(const char *path, const char *text, struct krc_arena *arena,
                         struct krc_json_schema_file *file, krc_error *error) KRC_MUST_USE;

uint32_t krc_json_shape_checksum(uint32_t before, const struct krc_json_shape *shape);

#endif
