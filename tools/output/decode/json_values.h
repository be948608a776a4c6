/*
 * Decodes JSON into the typed values of its shape.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_VALUES_H
#define KRC_OUTPUT_DECODE_JSON_VALUES_H

#include "output/decode/decoding.h"
#include "output/decode/json_shape.h"

/* Returns whether members were left out, because the shape lacks them. */
bool krc_decode_json(struct krc_decoding *d, const struct krc_json_shape *shape);

#endif
