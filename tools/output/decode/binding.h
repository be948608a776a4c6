/*
 * What the Python package needs of a krc_decoder besides krc.h.  The package is always built with its
 * libkrc, so this interface is private, and may change.
 */
#ifndef KRC_OUTPUT_DECODE_BINDING_H
#define KRC_OUTPUT_DECODE_BINDING_H

#include "base/calendar.h"
#include "output/decode/visitor.h"

/* A key or a value to decode. */
struct krc_encoded_field {
    const char *topic;
    const struct krc_record *record;
    bool is_key;
};

static inline struct krc_bytes krc_encoded_bytes(const struct krc_encoded_field *field)
{
    return field->is_key ? field->record->key : field->record->value;
}

/* Errors are those of krc_decode_value, but they do not name the record. */
struct krc_decoder_binding {
    /*
     * Passes a field that is not null to the visitor: Avro, Protobuf, JSON and strings as values, and
     * other types as one valid KRC_VALUE_JSON.  Any thread may call it at any time, and it never waits.
     * KRC_E_BUSY: call `fetch` first.
     */
    int (*visit)(krc_decoder *decoder, const struct krc_encoded_field *field,
                 struct krc_visitor *visitor, krc_error *error);
    /* Gets the field's schema from the registry.  Only one thread may call it at a time. */
    int (*fetch)(krc_decoder *decoder, const struct krc_encoded_field *field, krc_error *error);
    /* How many bytes of text the field may yield. */
    size_t (*text_max)(const krc_decoder *decoder, const struct krc_encoded_field *field);

    krc_config *(*copy_config)(const krc_config *config);
    struct krc_date (*date_of)(int day);
    char *(*put_decimal)(char *out, const struct krc_value *decimal);
};

/* Returns a struct krc_decoder_binding.  The pointer has no type, to keep the struct out of the ABI. */
KRC_API const void *krc_private_decoder_binding(void);

#endif
