/*
 * The state of a walk over the records of one batch, the same for all formats.
 */
#ifndef KRC_KAFKA_RECORDS_WALK_H
#define KRC_KAFKA_RECORDS_WALK_H

#include "kafka/records/batch.h"

enum { KRC_VIEWS = 4096 };

struct krc_records {
    int64_t first_offset;  /* the first record's offset; undefined if `count` is 0 */
    int64_t last_offset;   /* the last record's offset, at most the batch's last offset */
    int64_t max_timestamp; /* highest timestamp of the records; -1: none */
    int32_t count;
    uint8_t timestamp_type; /* enum krc_timestamp_type */
    size_t trailing;        /* bytes after a gzip stream, ignored */
    /* The remaining fields are private to kafka/records/. */
    struct krc_batch_header header;
    /* The first `viewed` records, already parsed, in the scratch buffer. */
    const struct krc_record *views;
    int32_t viewed;
    int32_t left;
    /* The start, current position and end of the encoded records that follow `views`. */
    const uint8_t *start, *p, *end;
    int64_t offset_shift; /* added to the offsets in a magic 1 wrapper */
};

/* Arguments of krc_records_open for decompression. */
struct krc_unpack {
    struct krc_codecs *codecs;
    size_t limit;
    struct krc_buffer *scratch;
};

/* Sets the walk's start and end to `in`, decompressed if necessary. */
int krc_records_unpack(struct krc_records *records, struct krc_bytes in,
                       const struct krc_unpack *to, krc_error *error) KRC_MUST_USE;

/* Counts a checked record, with its offset and timestamp. */
void krc_records_count(struct krc_records *records, int64_t offset, int64_t timestamp);

#endif
