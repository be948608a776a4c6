/*
 * A record as one line of JSON, lossless both ways.
 *
 *   {"topic":…,"partition":…,"offset":…,"timestamp":…,"timestampType":…,"leaderEpoch":…,
 *    "key":…,"value":…,"headers":[{"key":…,"value":…},…]}
 *
 * A byte string that is valid UTF-8 is a JSON string; another goes in base64 under the same name
 * with `Base64` appended; null is null.  enum krc_json_encoding has other ways.
 */
#ifndef KRC_OUTPUT_ENCODERS_JSON_H
#define KRC_OUTPUT_ENCODERS_JSON_H

#include "base/buffer.h"
#include "base/timestamp_type.h"
#include "output/decode/decoded_record.h"
#include "output/encoders/json_encoding.h"

/* Makes the beginning of all lines of a partition: `{"topic":…,"partition":…,"offset":`. */
int krc_json_prefix(struct krc_buffer *prefix, const char *topic, int32_t partition,
                    krc_error *error) KRC_MUST_USE;

/* Fields that were written in base64, under another name, because they are not UTF-8. */
enum krc_json_base64_field { KRC_JSON_KEY_BASE64 = 1, KRC_JSON_VALUE_BASE64 = 2 };

/* Appends a line with its newline.  Returns the sum of its krc_json_base64_fields.  `decoded` may be
 * NULL; its fields are "value":JSON, or "valueBase64":…,"valueError":…; then "valueSchemaId":… if
 * there is one.  A value that --drop has withheld is "value":null,"valueError":…. */
int krc_json_line(struct krc_buffer *out, const struct krc_buffer *prefix,
                  const struct krc_record *record, const struct krc_decoded *decoded,
                  enum krc_timestamp_type type, enum krc_json_encoding encoding,
                  krc_error *error) KRC_MUST_USE;

/* Appends the headers' array alone. */
int krc_json_headers(struct krc_buffer *out, const struct krc_record *record, bool base64,
                     krc_error *error) KRC_MUST_USE;

/* Appends a JSON string with its quotes; `text` is valid UTF-8. */
int krc_json_string(struct krc_buffer *out, struct krc_bytes text, krc_error *error) KRC_MUST_USE;

/* Appends a number in decimal. */
int krc_json_number(struct krc_buffer *out, int64_t number, krc_error *error) KRC_MUST_USE;

#endif
