/*
 * Writes the raw format: each record's value, followed by a delimiter.
 */
#include <string.h>

#include "output/encoders/encoder.h"

static int write_value(struct krc_encoder *e, const struct krc_record *record,
                       enum krc_timestamp_type type, krc_error *error)
{
    struct krc_bytes delimiter = e->options->delimiter;
    struct krc_stream *out = &e->stream;
    (void)type;
    if (!e->has_delimiter_in_value && delimiter.len > 0 && record->value.len > 0)
        e->has_delimiter_in_value =
            memmem(record->value.data, record->value.len, delimiter.data, delimiter.len) != NULL;
    KRC_TRY(krc_stream_begin(out, record->offset, error));
    KRC_TRY(krc_buffer_append(&out->plain, record->value.data, record->value.len, error));
    KRC_TRY(krc_buffer_append(&out->plain, delimiter.data, delimiter.len, error));
    e->bytes += (int64_t)(record->value.len + delimiter.len);
    return krc_stream_spill(out, error);
}

const struct krc_encoder_ops krc_raw_encoder = {
    .format = {.name = "raw"},
    .extension = ".raw",
    .is_appendable = true,
    .write_record = write_value,
};
