/*
 * Reads only a few fields of a batch's header, for quick walks over many small batches.  batch.c
 * has the layout.
 */
#ifndef KRC_KAFKA_RECORDS_OUTLINE_H
#define KRC_KAFKA_RECORDS_OUTLINE_H

#include "base/bytes.h"
#include "base/prefetch.h"
#include "kafka/records/codec_ids.h"

enum {
    KRC_BATCH_PREFIX = 12,    /* bytes that the length field does not count (0.8 and later) */
    KRC_BATCH_HEADER_V2 = 61, /* size of a magic 2 batch without records */
};

struct krc_batch_outline {
    size_t size; /* the batch's size, or 0 if the caller must use krc_batch_parse */
    int64_t last_offset;
    bool control;
};

/* Returns the outline of a complete, non-empty batch of magic 2.  It accepts only what
 * krc_batch_parse accepts. */
static inline struct krc_batch_outline krc_batch_outline(const uint8_t *bytes, size_t len)
{
    if (len <= KRC_BATCH_HEADER_V2 || bytes[16] != 2)
        return (struct krc_batch_outline){0};
    uint64_t base = krc_be64(bytes), size = (uint64_t)krc_be32(bytes + 8) + KRC_BATCH_PREFIX;
    uint32_t last_delta = krc_be32(bytes + 23), count = krc_be32(bytes + 57);
    uint8_t attributes = bytes[22];
    if (base > INT64_MAX / 2 || (size | last_delta | count) > INT32_MAX || size > len ||
        size <= KRC_BATCH_HEADER_V2 || count - 1 > last_delta || (attributes & 0x07) > KRC_ZSTD)
        return (struct krc_batch_outline){0};
    return (struct krc_batch_outline){(size_t)size, (int64_t)(base + last_delta),
                                      attributes & 0x20};
}

/* Prefetches the following headers.  Each header says where the next one is, so a walk would
 * otherwise have a cache miss at each step.  `left` begins with a batch of `size` bytes. */
__attribute__((always_inline)) static inline void krc_batch_prefetch(struct krc_bytes left,
                                                                     size_t size)
{
    enum { AHEAD = 4096, SMALL_BATCH = 1024 };
    if (left.len / 4 <= AHEAD / 4 + size)
        return;
    if (size > SMALL_BATCH) /* batches often have the same size */
        krc_prefetch_lines(left.data + 4 * size, 2 * KRC_CACHE_LINE);
    else
        krc_prefetch_lines(left.data + AHEAD, size);
}

/* Prefetches the whole of the next batch, if it is as large as the first one of `left`.  The CRC
 * reads three places at once, and at these sizes it ends before the processor has seen a pattern. */
__attribute__((always_inline)) static inline void krc_batch_prefetch_records(struct krc_bytes left,
                                                                             size_t size)
{
    enum { LEAST = 512, MOST = 8192 };
    if (size >= LEAST && size <= MOST && 2 * size <= left.len)
        krc_prefetch_lines(left.data + size, size);
}

#endif
