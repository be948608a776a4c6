/*
 * Parses the headers of record batches, which follow each other in log segments and in fetch
 * responses.
 *
 * Magic 2 batches, and magic 0 and 1 messages (plain, or a wrapper around a compressed set), begin
 * with the same fields: an offset, a length, and the magic byte at 16.  So one struct describes all
 * of them.  Kafka 0.7 messages have no offset, and their magic byte is elsewhere;
 * krc_batch_parse_07 parses them.
 */
#ifndef KRC_KAFKA_RECORDS_BATCH_H
#define KRC_KAFKA_RECORDS_BATCH_H

#include "base/chunk.h"
#include "kafka/records/codec.h"
#include "kafka/records/outline.h"

enum {
    KRC_MAGIC_07 = -1,   /* Kafka 0.7, in krc_batch_header.magic */
    KRC_BATCH_LOOK = 61, /* enough bytes to parse any header */
};

enum krc_control_type {
    KRC_CONTROL_NONE = -1, /* not a control batch, or compaction removed its record */
    KRC_CONTROL_ABORT = 0,
    KRC_CONTROL_COMMIT = 1,
    /* 2 and above: leader change, snapshot header and footer, KRaft version, KRaft voters, … */
};

struct krc_batch_header {
    int64_t base_offset;    /* for a compressed magic 0 or 1 wrapper: same as last_offset */
    int64_t last_offset;    /* base offset + lastOffsetDelta; after compaction the last record can
                               be earlier */
    int32_t size;           /* the size of the whole batch in bytes */
    int8_t magic;           /* 0, 1, 2 or KRC_MAGIC_07 */
    uint8_t codec;          /* enum krc_codec */
    uint8_t timestamp_type; /* enum krc_timestamp_type */
    bool transactional;
    bool control;
    bool has_delete_horizon; /* base_timestamp is the delete horizon, not a record's time */
    uint32_t crc;            /* stored checksum */
    int32_t leader_epoch;    /* -1 if the batch has no leader epoch */
    int32_t base_sequence;   /* -1 if the batch has no sequence number */
    int64_t producer_id;     /* -1 if the batch has no producer id */
    int16_t producer_epoch;  /* -1 if the batch has no producer epoch */
    int64_t base_timestamp;
    int64_t max_timestamp; /* magic 0 and 1: the message's timestamp */
    /* The number of records.  With magic 0 and 1, it is 1 for a plain message, and -1 (unknown) for
     * a compressed wrapper. */
    int32_t count;
};

/*
 * Parses the header at `bytes`, from `len` bytes (KRC_BATCH_LOOK are always enough), and checks it:
 * length, magic, codec, count, lastOffsetDelta.  Returns
 *   1  a valid header; the batch may still be truncated: the caller compares `size`
 *   0  not enough bytes; `header->size` is the batch's size if it is known, else 0
 *   KRC_E_CORRUPT, KRC_E_UNSUPPORTED (a magic above 2): `header` has the fields parsed so far, so
 *      that the batch can be skipped; `size` is 0 if the length is invalid
 */
int krc_batch_parse(const uint8_t *bytes, size_t len, struct krc_batch_header *header,
                    krc_error *error) KRC_MUST_USE;

/* A batch as it is stored. */
struct krc_batch_view {
    struct krc_batch_header header;
    const uint8_t *bytes; /* belongs to `chunk` */
    /* The end of this log's bytes in `chunk`, which may include later batches. */
    const uint8_t *end;
    /* The memory with the batch.  The source keeps a reference until its next fetch. */
    struct krc_chunk *chunk;
};

/* Takes the first batch from `rest`, and sets the `header` and `bytes` of `batch`.  Returns false
 * if `rest` does not begin with a whole batch. */
static inline bool krc_split_off_batch(struct krc_bytes *rest, struct krc_batch_view *batch)
{
    if (rest->len == 0 || krc_batch_parse(rest->data, rest->len, &batch->header, NULL) != 1 ||
        (size_t)batch->header.size > rest->len)
        return false;
    batch->bytes = rest->data;
    rest->data += batch->header.size;
    rest->len -= (size_t)batch->header.size;
    return true;
}

/* Like krc_batch_parse, for a Kafka 0.7 message.  Its offset is its segment's base offset plus its
 * file position. */
int krc_batch_parse_07(const uint8_t *bytes, size_t len, int64_t offset,
                       struct krc_batch_header *header, krc_error *error) KRC_MUST_USE;

/* Returns the position in the batch at which the checksummed bytes begin.  They extend to the end
 * of the batch. */
int krc_batch_crc_from(const struct krc_batch_header *header, const uint8_t *bytes);

/* Compares the stored checksum with that of the bytes; `bytes` holds the whole batch. */
int krc_batch_check_crc(const uint8_t *bytes, const struct krc_batch_header *header,
                        krc_error *error) KRC_MUST_USE;

/* Returns whether the header shows that the log was compacted: missing records, an empty batch, or
 * a delete horizon.  This tells offsets removed by compaction from lost ones. */
static inline bool krc_batch_shows_compaction(const struct krc_batch_header *h)
{
    return h->has_delete_horizon || (h->magic == 2 && h->count <= h->last_offset - h->base_offset);
}

/* Reads the type of a control batch, from its first record; KRC_CONTROL_NONE if compaction removed
 * the record.  A key shorter than 4 bytes or with a negative version is corrupt.  Newer versions
 * may have a longer key, which begins with the same fields.  `bytes` holds the whole batch. */
int krc_batch_control_type(const uint8_t *bytes, const struct krc_batch_header *header, int *type,
                           krc_error *error) KRC_MUST_USE;

/* Reports an error in a batch, with its offsets before the message.  Returns `code`. */
int krc_batch_fail(const struct krc_batch_header *header, krc_error *error, int code,
                   const char *format, ...) KRC_PRINTF(4, 5);

#endif
