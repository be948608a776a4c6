/*
 * Interprets a field as a time.  The results are whole seconds in milliseconds, or -1.
 *
 * They decide where a record is stored, so the rules must stay as docs/reference/fields.md has them.
 */
#ifndef KRC_OUTPUT_DECODE_FIELD_TIME_H
#define KRC_OUTPUT_DECODE_FIELD_TIME_H

#include "output/decode/decoding.h"
#include "output/decode/json_shape.h"

int64_t krc_time_of_text(struct krc_bytes text);

/* `unit` is that of an integer, as in struct krc_type, or NULL. */
int64_t krc_time_of_value(const struct krc_value *value, const char *unit);

/* Takes the next value of the JSON in `d`.  `shape` may be NULL. */
int64_t krc_take_json_time(struct krc_decoding *d, const struct krc_json_shape *shape);

#endif
