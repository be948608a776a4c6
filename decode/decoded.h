/*
 * The decoded key and value of a record.
 */
#ifndef KRC_DECODE_DECODED_H
#define KRC_DECODE_DECODED_H

#include "base/buffer.h"

enum krc_outcome {
    KRC_NOT_DECODED, /* it is null, or has no type */
    KRC_DECODED,
    KRC_UNDECODABLE,
};

struct krc_decoded_field {
    enum krc_outcome outcome;
    struct krc_buffer text; /* DECODED: JSON; UNDECODABLE: the reason */
    struct krc_bytes plain; /* for output that is not JSON; the bytes unless DECODED */
    int32_t schema_id;      /* -1: none */
};

/* Begins all zero, and is reused for the records of one thread. */
struct krc_decoded {
    struct krc_decoded_field key, value;
};

static inline void krc_decoded_free(struct krc_decoded *decoded)
{
    krc_buffer_free(&decoded->key.text);
    krc_buffer_free(&decoded->value.text);
}

#endif
