/*
 * The table of formats, and how each writes a record.
 */
#include "replay/sink/formats.h"

#include <string.h>

#include "records/compress.h"
#include "replay/sink/json.h"

struct krc_bytes krc_sink_delimiter(const krc_replay_options *options)
{
    static const uint8_t newline[] = {'\n'};
    return options->delimiter.data != NULL ? options->delimiter : (struct krc_bytes){newline, 1};
}

static int put_raw(struct krc_buffer *out, const krc_replay_options *options,
                   const struct krc_buffer *line_start, const struct krc_record *record,
                   enum krc_timestamp_type type, krc_error *error)
{
    struct krc_bytes delimiter = krc_sink_delimiter(options);
    (void)line_start;
    (void)type;
    KRC_TRY(krc_buffer_append(out, record->value.data, record->value.len, error));
    return krc_buffer_append(out, delimiter.data, delimiter.len, error);
}

static int put_json(struct krc_buffer *out, const krc_replay_options *options,
                    const struct krc_buffer *line_start, const struct krc_record *record,
                    enum krc_timestamp_type type, krc_error *error)
{
    return krc_json_line(out, line_start, record, type,
                         options->base64 ? KRC_JSON_BASE64 : KRC_JSON_TEXT, error);
}

/* A member of a group cannot write segments: the marker that ends a transaction may be in another
 * member's output. */
static const struct krc_sink_format formats[] = {
    [KRC_REPLAY_JSONL] = {.name = "jsonl",
                          .extension = "jsonl",
                          .compresses = true,
                          .joins = true,
                          .decodes = true,
                          .put = put_json},
    [KRC_REPLAY_RAW] =
        {.name = "raw", .extension = "raw", .compresses = true, .joins = true, .put = put_raw},
    [KRC_REPLAY_SEGMENT] = {.name = "segment", .extension = "log", .whole_batches = true},
};

static const struct krc_sink_format table = {
    .name = "sqlite", .is_table = true, .joins = true, .decodes = true};

static const struct krc_sink_compression compressions[] = {
    [KRC_REPLAY_PLAIN] = {"none", "", KRC_NONE, 0},
    [KRC_REPLAY_GZIP] = {"gzip", ".gz", KRC_GZIP, 9},
    [KRC_REPLAY_ZSTD] = {"zstd", ".zst", KRC_ZSTD, 19},
};

const char *krc_sqlite_path(const char *to)
{
    static const char prefix[] = "sqlite:";
    return to != NULL && strncmp(to, prefix, sizeof prefix - 1) == 0 ? to + sizeof prefix - 1
                                                                     : NULL;
}

const struct krc_sink_format *krc_sink_format_of(const krc_replay_options *options)
{
    return krc_sqlite_path(options->to) != NULL ? &table : &formats[options->format];
}

const struct krc_sink_compression *krc_sink_compression_of(const krc_replay_options *options)
{
    return &compressions[options->compression];
}
