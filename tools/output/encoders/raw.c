/*
 * Writes the raw format: each record's value, followed by a delimiter.
 */
#include <string.h>

#include "base/metrics/stats.h"
#include "output/encoders/encoder.h"

/* The end of a value and the delimiter after it may also form a delimiter too early, as "a|" and "||" do. */
static bool splits_early(const struct krc_buffer *out, size_t start, struct krc_bytes delimiter)
{
    return delimiter.len > 0 &&
           memmem(out->data + start, out->len - start - 1, delimiter.data, delimiter.len) != NULL;
}

static int write_value(struct krc_encoder *e, const struct krc_record *record,
                       enum krc_timestamp_type type, krc_error *error)
{
    struct krc_bytes delimiter = e->options->delimiter;
    struct krc_stream *out = &e->stream;
    (void)type;
    KRC_TRY(krc_stream_begin(out, record->offset, error));
    size_t start = out->plain.len;
    KRC_TRY(krc_buffer_append(&out->plain, record->value.data, record->value.len, error));
    KRC_TRY(krc_buffer_append(&out->plain, delimiter.data, delimiter.len, error));
    if (splits_early(&out->plain, start, delimiter)) {
        e->has_delimiter_in_value = true;
        krc_stats_count(e->config->stats, out->place->topic, out->place->partition,
                        KRC_STAT_WRONG_VALUES, 1);
    }
    e->bytes += (int64_t)(record->value.len + delimiter.len);
    return krc_stream_spill(out, error);
}

const struct krc_encoder_ops krc_raw_encoder = {
    .format = {.name = "raw"},
    .extension = ".raw",
    .is_appendable = true,
    .write_record = write_value,
};
