/*
 * JSON lines: of whole records (output/encoders/json.h), or of listed columns (flat_json.h).
 */
#include "output/encoders/encoder.h"
#include "output/encoders/flat_json.h"
#include "output/encoders/json.h"

struct lines {
    struct krc_buffer prefix; /* the beginning that all lines of whole records share */
    struct krc_flat_object object;
};

static inline int append_record(struct krc_encoder *e, const struct krc_record *record,
                                enum krc_timestamp_type type, krc_error *error)
{
    enum krc_json_encoding encoding = e->options->base64 ? KRC_JSON_BASE64 : KRC_JSON_TEXT;
    struct krc_stream *out = &e->stream;
    struct krc_buffer *prefix = &((struct lines *)e->state)->prefix;
    if (prefix->len == 0)
        KRC_TRY(krc_json_prefix(prefix, out->place->topic, out->place->partition, error));
    if (e->decoder != NULL)
        KRC_TRY(krc_decode_to_json(e->decoder, out->place, record, e->decoded, error));
    int fields = krc_json_line(&out->plain, prefix, record, e->decoded, type, encoding, error);
    KRC_TRY(fields);
    e->base64_fields |= fields;
    return KRC_OK;
}

static int write_line(struct krc_encoder *e, const struct krc_record *record,
                      enum krc_timestamp_type type, krc_error *error)
{
    struct krc_stream *out = &e->stream;
    KRC_TRY(krc_stream_begin(out, record->offset, error));
    size_t before = out->plain.len;
    KRC_TRY(e->columns == NULL ? append_record(e, record, type, error)
                               : krc_flat_line(&out->plain, e->columns, out->place, record,
                                               &((struct lines *)e->state)->object, error));
    e->bytes += (int64_t)(out->plain.len - before);
    return krc_stream_spill(out, error);
}

static void close_lines(struct krc_encoder *e)
{
    struct lines *lines = e->state;
    krc_buffer_free(&lines->prefix);
    krc_flat_object_free(&lines->object);
}

static const char *objection_to_lines(const krc_config *config, const krc_replay_options *options)
{
    return options->base64 && *krc_config_text(config, "replay.columns") != '\0'
               ? "--encoding base64 is for whole records: leave it out, or --columns"
               : NULL;
}

const struct krc_encoder_ops krc_jsonl_encoder = {
    .format = {.name = "jsonl", .decodes = true, .objection = objection_to_lines},
    .extension = ".jsonl",
    .is_appendable = true,
    .state_size = sizeof(struct lines),
    .write_record = write_line,
    .close = close_lines,
};
