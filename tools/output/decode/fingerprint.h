/*
 * Avro's 64-bit fingerprints (CRC-64-AVRO).
 */
#ifndef KRC_OUTPUT_DECODE_FINGERPRINT_H
#define KRC_OUTPUT_DECODE_FINGERPRINT_H

#include "base/error.h"
#include "output/decode/avro_schema.h"

#define KRC_FINGERPRINT_EMPTY UINT64_C(0xc15d213aa4d7a795)

/* Continues a fingerprint. */
uint64_t krc_fingerprint(uint64_t before, const void *data, size_t len);

/* Computes the fingerprint of a schema's Parsing Canonical Form. */
int krc_avro_fingerprint(const struct krc_avro_type *type, uint64_t *fingerprint,
                         krc_error *error) KRC_MUST_USE;

/* Like krc_avro_fingerprint, but logical types count too, because they change the decoded values. */
int krc_avro_checksum(const struct krc_avro_type *type, uint64_t *checksum,
                      krc_error *error) KRC_MUST_USE;

#endif
