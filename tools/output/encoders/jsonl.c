/*
 * JSON lines (output/encoders/json.h).  The state is the beginning that all lines share.
 */
#include "output/encoders/encoder.h"
#include "output/encoders/json.h"

static int write_line(struct krc_encoder *e, const struct krc_record *record,
                      enum krc_timestamp_type type, krc_error *error)
{
    enum krc_json_encoding encoding = e->options->base64 ? KRC_JSON_BASE64 : KRC_JSON_TEXT;
    struct krc_stream *out = &e->stream;
    struct krc_buffer *prefix = e->state;
    if (prefix->len == 0)
        KRC_TRY(krc_json_prefix(prefix, out->place->topic, out->place->partition, error));
    KRC_TRY(krc_stream_begin(out, record->offset, error));
    if (e->decoder != NULL)
        KRC_TRY(krc_decode_to_json(e->decoder, out->place, record, e->decoded, error));
    size_t before = out->plain.len;
    int fields = krc_json_line(&out->plain, prefix, record, e->decoded, type, encoding, error);
    KRC_TRY(fields);
    e->base64_fields |= fields;
    e->bytes += (int64_t)(out->plain.len - before);
    return krc_stream_spill(out, error);
}

static void close_lines(struct krc_encoder *e)
{
    krc_buffer_free(e->state);
}

const struct krc_encoder_ops krc_jsonl_encoder = {
    .format = {.name = "jsonl", .decodes = true},
    .extension = ".jsonl",
    .is_appendable = true,
    .state_size = sizeof(struct krc_buffer),
    .write_record = write_line,
    .close = close_lines,
};
