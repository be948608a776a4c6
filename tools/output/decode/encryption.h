/*
 * Finds the rules of Confluent's data contracts by which producers encrypt.  krc does not decrypt.
 */
#ifndef KRC_OUTPUT_DECODE_ENCRYPTION_H
#define KRC_OUTPUT_DECODE_ENCRYPTION_H

#include "base/json.h"

enum krc_encryption { KRC_ENCRYPTS_NOTHING, KRC_ENCRYPTS_FIELDS, KRC_ENCRYPTS_PAYLOAD };

/* `description` is a registry's response for a schema. */
enum krc_encryption krc_encryption_of(const struct krc_json *description);

#endif
