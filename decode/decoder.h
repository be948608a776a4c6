/*
 * Decodes keys and values to JSON, by the properties decode.key and decode.value.
 */
#ifndef KRC_DECODE_DECODER_H
#define KRC_DECODE_DECODER_H

#include "base/topic_partition.h"
#include "decode/decoded.h"
#include "decode/owner.h"
#include "store/store.h"

struct krc_decoder;

/* `*decoder` is NULL if nothing is to be decoded; the next four functions accept that.  Close it
 * also after an error. */
int krc_decoder_open(struct krc_decoder **decoder, const struct krc_decoder_owner *owner,
                     krc_error *error) KRC_MUST_USE;
void krc_decoder_close(struct krc_decoder *decoder);

/* Where schemas are kept, or NULL; call it before the first record. */
int krc_decoder_use_store(struct krc_decoder *decoder, struct krc_store *store,
                          krc_error *error) KRC_MUST_USE;

/* "key=string,value=avro", with a checksum in place of a file; "none". */
void krc_decoder_describe(const struct krc_decoder *decoder, char *text, size_t size);

/* Notes how many keys and values could not be decoded, if any. */
void krc_decoder_report(const struct krc_decoder *decoder);

/* For any thread.  Bytes that cannot be decoded are not an error.  After an error, the record must
 * not be written: a later run may decode it.  `error` is not NULL. */
int krc_decode_record(struct krc_decoder *decoder, const struct krc_topic_partition *place,
                      const struct krc_record *record, struct krc_decoded *decoded,
                      krc_error *error) KRC_MUST_USE;

#endif
