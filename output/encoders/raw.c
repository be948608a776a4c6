/*
 * Values, each followed by a delimiter.
 */
#include "output/encoders/encoder.h"

static int write_values(struct krc_encoder *e, struct krc_item *item, krc_error *error)
{
    struct krc_bytes delimiter = e->options->delimiter;
    struct krc_stream *out = &e->stream;
    struct krc_record record;
    while (krc_item_next_record(item, &record)) {
        KRC_TRY(krc_stream_begin(out, record.offset, error));
        KRC_TRY(krc_buffer_append(&out->plain, record.value.data, record.value.len, error));
        KRC_TRY(krc_buffer_append(&out->plain, delimiter.data, delimiter.len, error));
        e->bytes += (int64_t)(record.value.len + delimiter.len);
        KRC_TRY(krc_stream_spill(out, error));
    }
    return KRC_OK;
}

const struct krc_encoder_ops krc_raw_encoder = {
    .format = {.name = "raw"}, .extension = ".raw", .is_appendable = true, .write = write_values};
