/*
 * Decodes the key and the value of a record to JSON.
 */
#ifndef KRC_OUTPUT_DECODE_DECODED_RECORD_H
#define KRC_OUTPUT_DECODE_DECODED_RECORD_H

#include "output/decode/decoder.h"

/* Starts zeroed, and is reused for the records of one thread. */
struct krc_decoded {
    struct krc_decoded_field key, value;
    struct krc_buffer kept; /* the room for krc_drops_apply */
};

/* As krc_decode_field.  A decoded field has its JSON in `text`, and as plain text in `plain`. */
int krc_decode_to_json(struct krc_field_decoder *decoder, const struct krc_topic_partition *place,
                       const struct krc_record *record, struct krc_decoded *decoded,
                       krc_error *error) KRC_MUST_USE;

static inline void krc_decoded_free(struct krc_decoded *decoded)
{
    krc_buffer_free(&decoded->key.text);
    krc_buffer_free(&decoded->value.text);
    krc_buffer_free(&decoded->kept);
}

#endif
