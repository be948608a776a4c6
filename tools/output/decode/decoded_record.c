/*
 * Passes a key and a value to the JSON printer.
 */
#include "output/decode/decoded_record.h"

#include "output/decode/json_printer.h"

static inline int print(struct krc_field_decoder *decoder, enum krc_record_field which,
                        const struct krc_topic_partition *place, const struct krc_record *record,
                        struct krc_decoded_field *field, krc_error *error)
{
    size_t len = (which == KRC_RECORD_KEY ? record->key : record->value).len;
    struct krc_json_printer p = krc_json_printer_to(&field->text, krc_decoded_max(len));
    KRC_TRY(krc_decode_field(decoder, which, place, record, &p.visitor, field, error));
    if (field->outcome == KRC_UNDECODABLE || field->is_partial)
        krc_field_decoder_count_faults(decoder, which, place, record, field, false);
    size_t quote = field->is_text; /* strings and UUIDs have no quotes outside of JSON */
    if (field->outcome == KRC_DECODED && !(field->is_text && p.last == KRC_VALUE_STRING))
        field->plain = (struct krc_bytes){field->text.data + quote, field->text.len - 2 * quote};
    return KRC_OK;
}

int krc_decode_to_json(struct krc_field_decoder *decoder, const struct krc_topic_partition *place,
                       const struct krc_record *record, struct krc_decoded *decoded,
                       krc_error *error)
{
    KRC_TRY(print(decoder, KRC_RECORD_KEY, place, record, &decoded->key, error));
    return print(decoder, KRC_RECORD_VALUE, place, record, &decoded->value, error);
}
