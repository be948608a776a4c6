/*
 * Searches JSON, with or without a schema, and in Kafka Connect's envelope.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_SEARCH_H
#define KRC_OUTPUT_DECODE_JSON_SEARCH_H

#include "output/decode/field_search.h"

/* Where a path begins if it could name a field both of an envelope and of its payload. */
enum krc_envelope_root { KRC_ROOT_IS_ENVELOPE, KRC_ROOT_IS_PAYLOAD };

/* `shape` may be NULL; an envelope brings its own.  KRC_E_CORRUPT: the text is not valid JSON. */
int krc_search_json(struct krc_field_search *s, struct krc_bytes text,
                    const struct krc_json_shape *shape, enum krc_envelope_root root,
                    krc_error *error) KRC_MUST_USE;

#endif
