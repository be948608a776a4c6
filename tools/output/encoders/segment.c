/*
 * Log segments: the batches as they are, without aborted ones.
 *
 * The end markers of an earlier run are kept.  The log may have lost them since, so each is dropped
 * only when the log supplies it again.  But from the first new batch until the partition ends they
 * are only in memory: after a kill or a stop in between, the next run needs them from the log.
 */
#include "output/encoders/segment.h"

#include "base/bytes.h"
#include "output/policy.h"

struct end_markers {
    struct krc_buffer bytes; /* of those above the last batch */
    int64_t end;             /* the offset after them, while they are in the stream; else 0 */
};

static int resume(struct krc_encoder *e, krc_error *error)
{
    struct end_markers *m = e->state;
    struct krc_batch_header header;
    uint8_t bytes[256]; /* a marker has 78 */
    for (;;) {
        int len = krc_stream_read_tail(&e->stream, m->bytes.len, bytes, sizeof bytes, error);
        KRC_TRY(len);
        if (krc_batch_parse(bytes, (size_t)len, &header, NULL) != 1 || !header.control ||
            header.size > len || krc_batch_check_crc(bytes, &header, NULL) != KRC_OK)
            break;
        KRC_TRY(krc_buffer_append(&m->bytes, bytes, (size_t)header.size, error));
        m->end = header.base_offset + 1;
    }
    KRC_TRY(krc_stream_truncate(&e->stream, m->bytes.len, error));
    /* the run that wrote the markers may have been killed before it flushed them */
    return m->bytes.len > 0 ? krc_stream_flush(&e->stream, error) : KRC_OK;
}

/* The size in bytes of those with a lower offset. */
static size_t markers_below(const struct end_markers *m, int64_t offset)
{
    struct krc_batch_header header;
    size_t len = 0;
    while (len < m->bytes.len &&
           krc_batch_parse(m->bytes.data + len, m->bytes.len - len, &header, NULL) == 1 &&
           header.base_offset < offset)
        len += (size_t)header.size;
    return len;
}

/* Before a batch is appended.  Markers below it are written, because the log has lost them; those
 * above it are truncated, and stay in memory. */
static int pass_markers(struct krc_encoder *e, int64_t offset, krc_error *error)
{
    struct end_markers *m = e->state;
    if (m->bytes.len == 0)
        return KRC_OK;
    size_t lost = markers_below(m, offset),
           passed = markers_below(m, offset + (offset < INT64_MAX));
    KRC_TRY(m->end > 0 ? krc_stream_truncate(&e->stream, lost, error)
                       : krc_buffer_append(&e->stream.plain, m->bytes.data, lost, error));
    m->end = 0;
    m->bytes.len -= passed;
    memmove(m->bytes.data, m->bytes.data + passed, m->bytes.len);
    return KRC_OK;
}

int krc_segment_add_end_marker(struct krc_encoder *e, const uint8_t *bytes,
                               const struct krc_batch_header *header, krc_error *error)
{
    if (header->base_offset < ((const struct end_markers *)e->state)->end)
        return KRC_OK;
    KRC_TRY(pass_markers(e, header->base_offset, error));
    return krc_buffer_append(&e->stream.plain, bytes, (size_t)header->size, error);
}

int krc_segment_flush_end_markers(struct krc_encoder *e, krc_error *error)
{
    KRC_TRY(pass_markers(e, INT64_MAX, error));
    return e->stream.plain.len > 0 ? krc_stream_flush(&e->stream, error) : KRC_OK;
}

/* Of batches without records to deliver, a segment keeps markers, but not those of aborted
 * transactions if these are left out. */
static int keeps_passed(const struct krc_encoder *e, const struct krc_item *item, krc_error *error)
{
    int type;
    if (item->fate != KRC_CONTROL || item->batch.bytes == NULL)
        return 0;
    KRC_TRY(krc_batch_control_type(item->batch.bytes, &item->batch.header, &type, error));
    return type != KRC_CONTROL_NONE && (type != KRC_CONTROL_ABORT || e->config->read_uncommitted);
}

static int write_batch(struct krc_encoder *e, struct krc_item *item, krc_error *error)
{
    const struct krc_batch_header *header = &item->batch.header;
    const struct end_markers *m = e->state;
    int keeps = item->type == KRC_ITEM_PASSED ? keeps_passed(e, item, error) : 1;
    if (keeps <= 0)
        return keeps;
    int64_t base = item->type == KRC_ITEM_RECORDS && header->magic < 2 ? item->records.first_offset
                                                                       : header->base_offset;
    if (m->end == 0 && markers_below(m, base) > 0)
        KRC_TRY(krc_stream_begin(&e->stream, (int64_t)krc_be64(m->bytes.data), error));
    KRC_TRY(pass_markers(e, base, error));
    KRC_TRY(krc_stream_begin(&e->stream, base, error));
    KRC_TRY(krc_buffer_append(&e->stream.plain, item->batch.bytes, (size_t)header->size, error));
    e->bytes += header->size;
    if (e->stream.has_labels && header->codec != KRC_NONE)
        e->stream.dense_bytes += (size_t)header->size;
    return krc_stream_spill(&e->stream, error);
}

static void close_segment(struct krc_encoder *e)
{
    krc_buffer_free(&((struct end_markers *)e->state)->bytes);
}

static const char *objection(const krc_config *config, const krc_replay_options *options)
{
    bool is_backups_zstd =
        krc_policy_of(config)->allows_zstd_segments && options->compression == KRC_REPLAY_ZSTD;
    if ((krc_asks_for_compression(options) && !is_backups_zstd) || config->format_07)
        return "segments keep batches as they are: they cannot be compressed, or come from Kafka "
               "0.7";
    if (*krc_config_text(config, "record.filter") != '\0')
        return "segments keep batches whole, so they take no --key, --header, --grep or --where: "
               "use "
               "another format";
    if (krc_asks_for_directories(config))
        return "segments keep batches whole, so they cannot be sorted into directories: "
               "use --rotate, or another format";
    return NULL;
}

const struct krc_encoder_ops krc_segment_encoder = {
    .format = {.name = "segment", .whole_batches = true, .objection = objection},
    .extension = ".log",
    .pattern = KRC_STEM_DIRECTORY,
    .file_bytes = 1 << 30, /* Kafka's default; its positions and relative offsets are 32 bits */
    .file_offsets = INT32_MAX,
    .is_appendable = true,
    .state_size = sizeof(struct end_markers),
    .write_batch = write_batch,
    .resume = resume,
    .close = close_segment,
};
