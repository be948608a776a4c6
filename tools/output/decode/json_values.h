/*
 * Decodes JSON into the typed values of its shape.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_VALUES_H
#define KRC_OUTPUT_DECODE_JSON_VALUES_H

#include "output/decode/decoding.h"
#include "output/decode/json_shape.h"

/* What has become of the members that the shape has no field for. */
enum krc_json_rest {
    KRC_JSON_NO_REST,
    KRC_JSON_REST_IN_MAP, /* all are in a map of additional properties */
    KRC_JSON_REST_LEFT_OUT,
};

enum krc_json_rest krc_decode_json(struct krc_decoding *d, const struct krc_json_shape *shape);

#endif
