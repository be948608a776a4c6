/*
 * Writes record batches.  The layouts are described where they are read: batch.c and records.c.
 */
#include "batches/builder.h"

#include <lz4frame.h>

#include "base/bytes.h"
#include "base/crc.h"
#include "util/varint.h"

/* Positions in the header. */
enum {
    AT_LENGTH = 8,
    AT_LEADER_EPOCH = 12,
    AT_MAGIC = 16,
    AT_CRC = 17,
    AT_ATTRIBUTES = 21,
    AT_LAST_DELTA = 23,
    AT_BASE_TIMESTAMP = 27,
    AT_MAX_TIMESTAMP = 35,
    AT_PRODUCER_ID = 43,
    AT_PRODUCER_EPOCH = 51,
    AT_SEQUENCE = 53,
    AT_COUNT = 57,
};
/* NUMBERS_MAX bounds the bytes that a record's lengths, deltas and attributes take. */
enum { CODEC_BITS = 0x07, TRANSACTIONAL_BIT = 0x10, NUMBERS_MAX = 36 };

static size_t varint_size(int64_t number)
{
    uint8_t bytes[10];
    return (size_t)(krc_write_zigzag(bytes, number) - bytes);
}

static uint8_t *put_raw(uint8_t *out, struct krc_bytes bytes)
{
    if (bytes.len > 0)
        memcpy(out, bytes.data, bytes.len);
    return out + bytes.len;
}

static uint8_t *put_nullable(uint8_t *out, struct krc_bytes bytes)
{
    return bytes.data == NULL ? krc_write_zigzag(out, -1)
                              : put_raw(krc_write_zigzag(out, (int64_t)bytes.len), bytes);
}

static size_t payload_size(const struct krc_record *record)
{
    return record->key.len + record->value.len + record->headers.len;
}

bool krc_builder_fits(const struct krc_builder *b, const struct krc_record *record, size_t limit)
{
    return b->count == 0 || b->plain.len + NUMBERS_MAX + payload_size(record) <= limit;
}

int krc_builder_add(struct krc_builder *b, const struct krc_record *r, krc_error *error)
{
    size_t at = b->count == 0 ? KRC_BATCH_HEADER_V2 : b->plain.len;
    KRC_TRY(krc_buffer_reserve(&b->plain, at + NUMBERS_MAX + payload_size(r), error));
    if (b->count == 0) {
        b->base_offset = r->offset;
        b->base_timestamp = b->max_timestamp = r->timestamp_ms;
    }
    int64_t delta = (int64_t)((uint64_t)r->timestamp_ms - (uint64_t)b->base_timestamp);
    size_t size = 1 + varint_size(delta) + varint_size(b->count) +
                  varint_size((int64_t)r->key.len) + varint_size((int64_t)r->value.len) +
                  varint_size(r->header_count) + payload_size(r);
    uint8_t *out = krc_write_zigzag(b->plain.data + at, (int64_t)size);
    *out++ = 0; /* attributes */
    out = krc_write_zigzag(krc_write_zigzag(out, delta), b->count++);
    out = put_nullable(put_nullable(out, r->key), r->value);
    out = put_raw(krc_write_zigzag(out, r->header_count), r->headers);
    b->plain.len = (size_t)(out - b->plain.data);
    if (b->max_timestamp < r->timestamp_ms)
        b->max_timestamp = r->timestamp_ms;
    return KRC_OK;
}

int krc_header_append(struct krc_buffer *headers, const struct krc_header *header, krc_error *error)
{
    KRC_TRY(krc_buffer_reserve(
        headers, headers->len + NUMBERS_MAX + header->key.len + header->value.len, error));
    uint8_t *out = put_nullable(headers->data + headers->len, header->key);
    headers->len = (size_t)(put_nullable(out, header->value) - headers->data);
    return KRC_OK;
}

void krc_batch_stamp(uint8_t *batch, size_t size, const struct krc_batch_stamp *stamp)
{
    krc_put_be64(batch, 0);
    krc_put_be32(batch + AT_LEADER_EPOCH, UINT32_MAX);
    batch[AT_ATTRIBUTES] = 0;
    batch[AT_ATTRIBUTES + 1] &= CODEC_BITS;
    batch[AT_ATTRIBUTES + 1] |= stamp->is_transactional ? TRANSACTIONAL_BIT : 0;
    krc_put_be64(batch + AT_PRODUCER_ID, (uint64_t)stamp->producer_id);
    batch[AT_PRODUCER_EPOCH] = (uint8_t)((uint16_t)stamp->producer_epoch >> 8);
    batch[AT_PRODUCER_EPOCH + 1] = (uint8_t)stamp->producer_epoch;
    krc_put_be32(batch + AT_SEQUENCE, (uint32_t)stamp->base_sequence);
    krc_put_be32(batch + AT_CRC, krc_crc32c(0, batch + AT_ATTRIBUTES, size - AT_ATTRIBUTES));
}

void krc_batch_set_origin(uint8_t *batch, size_t size, const struct krc_batch_origin *origin)
{
    enum { APPEND_TIME_BIT = 0x08 };
    krc_put_be32(batch + AT_LEADER_EPOCH, (uint32_t)origin->leader_epoch);
    if (origin->timestamp_type != KRC_LOG_APPEND_TIME)
        return;
    batch[AT_ATTRIBUTES + 1] |= APPEND_TIME_BIT;
    krc_put_be32(batch + AT_CRC, krc_crc32c(0, batch + AT_ATTRIBUTES, size - AT_ATTRIBUTES));
}

/* Kafka reads only frames whose blocks are independent. */
static int compress_lz4(struct krc_bytes records, struct krc_buffer *out, krc_error *error)
{
    const LZ4F_preferences_t how = {.frameInfo.blockMode = LZ4F_blockIndependent};
    size_t room = LZ4F_compressFrameBound(records.len, &how);
    KRC_TRY(krc_buffer_reserve(out, room, error));
    size_t len = LZ4F_compressFrame(out->data, room, records.data, records.len, &how);
    out->len = LZ4F_isError(len) ? 0 : len;
    return LZ4F_isError(len) ? krc_fail(error, KRC_E_NOMEM, "cannot compress with LZ4 (%s)",
                                        LZ4F_getErrorName(len))
                             : KRC_OK;
}

int krc_builder_finish(struct krc_builder *b, struct krc_codecs *codecs, int codec,
                       struct krc_buffer *scratch, struct krc_bytes *batch, krc_error *error)
{
    uint8_t *out = b->plain.data;
    struct krc_bytes records = {out + KRC_BATCH_HEADER_V2, b->plain.len - KRC_BATCH_HEADER_V2};
    if (codec != KRC_NONE)
        KRC_TRY(codec == KRC_LZ4 ? compress_lz4(records, scratch, error)
                                 : krc_compress(codecs, codec, 1, records, scratch, error));
    bool is_compressed = codec != KRC_NONE && scratch->len < records.len;
    if (is_compressed)
        memcpy(out + KRC_BATCH_HEADER_V2, scratch->data, scratch->len);
    *batch =
        (struct krc_bytes){out, is_compressed ? KRC_BATCH_HEADER_V2 + scratch->len : b->plain.len};
    krc_put_be32(out + AT_LENGTH, (uint32_t)(batch->len - KRC_BATCH_PREFIX));
    out[AT_MAGIC] = 2;
    out[AT_ATTRIBUTES + 1] = (uint8_t)(is_compressed ? codec : KRC_NONE);
    krc_put_be32(out + AT_LAST_DELTA, (uint32_t)(b->count - 1));
    krc_put_be64(out + AT_BASE_TIMESTAMP, (uint64_t)b->base_timestamp);
    krc_put_be64(out + AT_MAX_TIMESTAMP, (uint64_t)b->max_timestamp);
    krc_put_be32(out + AT_COUNT, (uint32_t)b->count);
    krc_batch_stamp(out, batch->len, &(struct krc_batch_stamp){-1, -1, -1, false});
    krc_put_be64(out, (uint64_t)b->base_offset); /* the CRC does not cover the base offset */
    b->count = 0;
    return KRC_OK;
}
